import Testing

@testable import Platform

@Suite struct ComplaintsTests {
    @Test func whatHappensAgainIsToldMoreAndMoreSeldom() {
        var complaints = Complaints()
        let told = (1...100).filter { _ in complaints.tell("a", about: "x") != nil }
        #expect(told == [1, 2, 4, 8, 16, 32, 64])
        #expect(complaints.tell("b", about: "x") == "b", "another text is news")
        #expect(complaints.tell("b", about: "x") == "b (2 times)")
        complaints.settle("x")
        #expect(complaints.tell("a", about: "x") == "a")
        #expect((1...20).filter { _ in complaints.tell("c", about: "x", first: 8) != nil } == [8, 16])
    }

    @Test func anyNumberOfStrangersTakesBoundedMemory() {
        var complaints = Complaints()
        for stranger in 0..<5000 { #expect(complaints.tell("a", about: "\(stranger)") == "a") }
        #expect(complaints.subjectCount <= 1000)
        #expect(
            (0..<5000).count { complaints.tell("\($0)", about: "x") != nil } < 40, "nor does one who is wrong in many ways fill the log")
    }
}
