/// The release that this source code builds.
package enum Release {
    package static let version = "0.8.0-dev"
}
