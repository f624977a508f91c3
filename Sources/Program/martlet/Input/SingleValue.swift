import ArgumentParser

/// Rejects several values of an option that selects what a command changes. ArgumentParser would keep the last one without a message.
func requireSingleValue(_ values: [some Hashable], of option: String) throws {
    guard Set(values).count <= 1 else { throw ValidationError("\(option) is given more than once: use one command for each value") }
}
