extension String {
    /// The text without the parts of its URLs that may hold a secret: the user with the password, the query and the fragment.
    package var hidingURLSecrets: String {
        // A regular expression is compiled at run time, which would slow every start of a node.
        guard contains("://"), contains(where: "@?#".contains) else { return self }
        // A quote or a backslash ends a URL inside JSON. The punctuation of a sentence is not part of it.
        let web = replacing(#/(?i)(https?://)([^\s"\\]*[^\s"\\,:;])/#) { "\($0.1)\(Self.hidingSecrets(afterScheme: $0.2))" }
        return web.replacing(#/://[^/,\n]*@/#, with: "://[hidden]@")
    }

    private static func hidingSecrets(afterScheme rest: Substring) -> String {
        let place = rest.prefix { $0 != "?" && $0 != "#" }
        let query = rest[place.endIndex...]
        // The "?" may be in a password, or the "@" in the query.
        if query.contains("@"), !place.contains("/") { return "[hidden]" }
        let shown = place.lastIndex(of: "@").map { "[hidden]\(place[$0...])" } ?? String(place)
        return query.isEmpty ? shown : "\(shown)\(query.prefix(1))[hidden]"
    }
}
