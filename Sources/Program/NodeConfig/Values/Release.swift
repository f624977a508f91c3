/// The release that this source code builds.
package enum Release {
    package static let version = "0.6.0-dev"
}
