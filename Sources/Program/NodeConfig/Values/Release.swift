/// The release that this source code builds.
package enum Release {
    package static let version = "0.9.0-dev"
}
