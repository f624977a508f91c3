/// A value on the command line that cannot be used. The command reports it as a usage error.
package struct InvalidArgument: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
