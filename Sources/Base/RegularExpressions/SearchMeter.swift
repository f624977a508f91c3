/// The work that a search may still do, in units that the caller chooses.
package struct SearchMeter {
    package private(set) var left: Int
    /// What a step costs besides the distance that it moves. A step that fails may scan text without moving.
    private let stepCost: Int
    private let byteCost: Int
    private var position = 0

    package init(left: Int, stepCost: Int, byteCost: Int) {
        self.left = left
        self.stepCost = stepCost
        self.byteCost = byteCost
    }

    mutating func chargeStep(to next: Int) {
        left -= stepCost + byteCost * abs(next - position)
        position = next
    }
}
