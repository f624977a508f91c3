package import Environment

/// A feature that serves the files of SeaweedMQ to links. Without one, the server connects to no source.
package protocol ImportingFeature {
    static var importer: any ImportServer.Type { get }
}
