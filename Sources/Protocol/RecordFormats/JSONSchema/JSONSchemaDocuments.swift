import Foundation
import TextCoding

/// A JSON Schema and its imports, indexed so that a `$ref` can be resolved. Nothing is ever fetched from a URL.
struct JSONSchemaDocuments {
    /// A value in one of the documents.
    struct Place {
        var value: JSONValue
        var parent: Int?
        var key: String
        /// The URL that references in it are relative to, and the place that has this URL.
        var base: (url: String, place: Int)
        /// 4, 6, 7, 2019 or 2020.
        var draft: Int
        var children: [String: Int] = [:]
    }

    private static let drafts = [("draft-03", 4), ("draft-04", 4), ("draft-06", 6), ("draft-07", 7), ("2019-09", 2019), ("2020-12", 2020)]
    /// As in Confluent's registry.
    private static let defaultDraft = 7
    private static let dataKeywords: Set = ["enum", "const", "default", "examples", "required"]
    private static let mapKeywords: Set = ["properties", "patternProperties", "definitions", "$defs", "dependencies", "dependentSchemas"]

    /// The first is the schema itself.
    private(set) var places: [Place] = []
    /// By URL. Anchors are listed as `PLACE#NAME`, with the place of their base.
    private var named: [String: Int] = [:]
    /// For the name of each `$dynamicAnchor`, the places of the bases that declare it. `$recursiveAnchor` has the empty name.
    private var dynamicAnchors: [String: Set<Int>] = [:]
    private let budget: StepBudget

    init(_ root: JSONValue, _ imports: [SchemaImport], _ budget: StepBudget) throws {
        self.budget = budget
        try add(root, url: "", draft: Self.defaultDraft)
        for file in imports {
            let url = try resolve(file.name, against: places[0].base.url)
            named[file.name] = places.count
            named[url] = places.count
            try add(JSONValue.parseSchema(file.text), url: url, draft: places[0].draft)
        }
    }

    private mutating func add(_ document: JSONValue, url: String, draft: Int) throws {
        var open = [(index: places.count, isSchema: true)]
        places.append(Place(value: document, key: url + "#", base: (url, places.count), draft: draft))
        while let (index, isSchema) = open.popLast() {
            if isSchema, places[index].value.members != nil { try readNames(at: index) }
            let value = places[index].value
            let base = places[index].base
            let draft = places[index].draft
            for member in value.members ?? value.items?.enumerated().map({ JSONValue.Member(name: String($0), value: $1) }) ?? [] {
                try budget.charge(4)
                places[index].children[member.name] = places.count
                if !isSchema || !Self.dataKeywords.contains(member.name) {
                    open.append((places.count, !isSchema || !Self.mapKeywords.contains(member.name)))
                }
                places.append(Place(value: member.value, parent: index, key: member.name, base: base, draft: draft))
            }
        }
    }

    private mutating func readNames(at index: Int) throws {
        let value = places[index].value
        if let url = value["$schema"]?.string, let draft = Self.drafts.first(where: { url.contains($0.0) }) {
            places[index].draft = draft.1
        }
        var anchors = [value["$anchor"]?.string, value["$dynamicAnchor"]?.string].compactMap(\.self)
        let isIgnored = places[index].draft <= 7 && value["$ref"] != nil && places[index].parent != nil
        if let id = value[places[index].draft == 4 ? "id" : "$id"]?.string, !isIgnored {
            let (path, fragment) = try Self.split(id)
            if !path.isEmpty {
                let url = try resolve(path, against: places[index].base.url)
                places[index].base = (url, index)
                if named[url] == nil { named[url] = index }
            }
            anchors.append(fragment)
        }
        for anchor in anchors { named["\(places[index].base.place)#\(anchor)"] = index }
        for isRecursive in [false, true] {
            if let name = dynamicAnchor(at: index, isRecursive: isRecursive) {
                dynamicAnchors[name, default: []].insert(places[index].base.place)
            }
        }
    }

    private func dynamicAnchor(at place: Int, isRecursive: Bool) -> String? {
        let value = places[place].value
        return isRecursive ? (value["$recursiveAnchor"]?.boolean == true ? "" : nil) : value["$dynamicAnchor"]?.string
    }

    /// The other bases that declare the anchor of a dynamic reference, and so override its static target if it is reached through them. The
    /// outermost base with the anchor wins, so an anchor of the schema itself is never overridden.
    func rivals(of target: Int, by reference: String, isRecursive: Bool) throws -> Set<Int> {
        try budget.charge((places[target].value.members?.count ?? 0) / 8)
        guard places[target].base.place != 0, let name = dynamicAnchor(at: target, isRecursive: isRecursive),
            try Self.split(reference).fragment == name
        else { return [] }
        try budget.charge(dynamicAnchors[name, default: []].count / 8)
        return dynamicAnchors[name, default: []].subtracting([places[target].base.place])
    }

    private static func split(_ reference: String) throws -> (path: String, fragment: String) {
        let path = reference.prefix { $0 != "#" }
        let fragment = String(reference[path.endIndex...].dropFirst())
        let decoded = PercentEncoding.decode(fragment) ?? fragment
        try FormatLimits.checkMarks(in: decoded)
        return (String(path), decoded)
    }

    /// RFC 3986, section 5.2, except that the base may itself be relative.
    private func resolve(_ path: String, against base: String) throws -> String {
        try budget.charge((base.utf8.count + path.utf8.count) / 4)
        if path.prefix(while: { $0 != "/" }).contains(":") { return path }
        var parts = base.split(separator: "/", omittingEmptySubsequences: false)
        let fixed = parts.count >= 3 && parts[1].isEmpty ? 3 : 0
        parts = Array(parts.prefix(path.hasPrefix("/") ? fixed : max(fixed, parts.count - 1)))
        for part in path.drop(while: { $0 == "/" }).split(separator: "/", omittingEmptySubsequences: false) where part != "." {
            if part != ".." { parts.append(part) } else if parts.count > fixed { parts.removeLast() }
        }
        return parts.joined(separator: "/")
    }

    func target(of reference: String, from origin: Int) throws -> Int? {
        let (path, fragment) = try Self.split(reference)
        let base = places[origin].base
        guard var place = path.isEmpty ? base.place : try named[resolve(path, against: base.url)] ?? named[path] ?? named[reference] else {
            return nil
        }
        guard fragment.isEmpty || fragment.hasPrefix("/") else { return named["\(place)#\(fragment)"] }
        for step in fragment.split(separator: "/", omittingEmptySubsequences: false).dropFirst() {
            let key = step.contains("~") ? step.replacing("~1", with: "/").replacing("~0", with: "~") : step
            guard let child = places[place].children[String(key)] else { return nil }
            place = child
        }
        return place
    }

    /// A JSON pointer for a message.
    func pointer(to place: Int) -> String {
        sequence(first: place) { places[$0].parent }.map { places[$0].key.excerpt() }.reversed().joined(separator: "/").excerpt(300)
    }
}
