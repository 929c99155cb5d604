import Bytes
import Testing

@Suite("Writing JSON")
struct JSONTests {
    @Test("Members keep their order, and nil is left out")
    func order() {
        let object: JSONObject = [
            "z": [1, 2], "none": nil, "a": JSONList(["\"\\\n\u{1}é", true]),
        ]
        #expect(object.jsonText == #"{"z":[1,2],"a":["\"\\\n\u0001é",true]}"#)
    }

    @Test("Of two members with one name, the later value takes the earlier place")
    func merging() {
        let (left, right): (JSONObject, JSONObject) = (["a": 1, "b": 2], ["c": 3, "a": "x"])
        #expect((left + right).jsonText == #"{"a":"x","b":2,"c":3}"#)
    }
}
