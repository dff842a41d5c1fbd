extension Array {
    /// Returns the index of the first element that does not meet a condition, by binary search.
    /// - Parameter isBefore: must hold for all elements before that one, and for none after it.
    @inlinable @inline(__always)
    package func index(afterAll isBefore: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
