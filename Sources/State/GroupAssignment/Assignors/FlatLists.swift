/// Many lists of numbers in one array. Reading an array of arrays costs a cache miss and a reference count for each list.
struct FlatLists: RandomAccessCollection {
    private var items: [Int32] = []
    /// Where each list begins in `items`, and where the last one ends.
    private var starts: [Int32] = [0]

    init() {}

    /// List `n` has, in ascending order, the indexes of the `lists` that contain `n`.
    init(inverting lists: some Collection<some Sequence<Int32>>, count: Int) {
        var starts = [Int32](repeating: 0, count: count + 1)
        for list in lists { for number in list { starts[Int(number) + 1] += 1 } }
        for number in 0..<count { starts[number + 1] += starts[number] }
        var items = [Int32](repeating: 0, count: Int(starts[count]))
        var next = starts
        for (index, list) in lists.enumerated() {
            for number in list {
                items[Int(next[Int(number)])] = Int32(index)
                next[Int(number)] += 1
            }
        }
        self.items = items
        self.starts = starts
    }

    var startIndex: Int { 0 }
    var endIndex: Int { starts.count - 1 }

    /// The slice has the indexes of `items`.
    subscript(list: Int) -> ArraySlice<Int32> { items[positions(of: list)] }

    /// Where a list is in `items`.
    func positions(of list: Int) -> Range<Int> { Int(starts[list])..<Int(starts[list + 1]) }

    /// The item at a position in `items`.
    func item(at position: Int) -> Int { Int(items[position]) }
}
