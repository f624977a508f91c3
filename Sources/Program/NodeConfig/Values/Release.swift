/// The release that this source code builds.
package enum Release {
    package static let version = "0.5.0-dev"
}
