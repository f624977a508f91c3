/// The name of a listener's own setting: `listener.name.LISTENER.SETTING`.
struct ListenerKey {
    /// In lower case.
    let listener: String
    let setting: String

    /// Nil for any other name.
    init?(_ name: String) {
        let parts: [String] = name.split(separator: ".", maxSplits: 3).map(String.init)
        guard parts.count == 4, parts.starts(with: ["listener", "name"]) else { return nil }
        listener = parts[2].lowercased()
        setting = parts[3]
    }
}
