import BINMessages
import BINWire
import Testing

@testable import BINAnalysis

@Suite struct SmallTableTests {
    @Test(arguments: [3, 30, 300]) func `a small table behaves like a dictionary`(keys: Int) {
        var (table, model, random) = (SmallTable<Int, Int>(), [Int: Int](), SeededRandom(seed: 1))
        for step in 0..<2000 {
            let key = Int.random(in: 0..<keys, using: &random)
            switch Int.random(in: 0..<4, using: &random) {
            case 0: (table[key], model[key]) = (nil, nil)
            case 1: (table[key], model[key]) = (step, step)
            case 2: _ = (table[key]? += 1, model[key]? += 1)
            default: _ = (table[key, default: 5] += 1, model[key, default: 5] += 1)
            }
            #expect(table[key] == model[key] && table.count == model.count)
        }
        #expect(table.dictionary == model)
    }
}
