import ClusterMetadata
import Environment

/// The services of all features on one core, in the order of the list of features. Confined to its core.
final class FeatureServices: CoreService {
    private(set) var observers: [any FeatureObserver] = []
    private var list = CoreServiceList([])
    private var byType: [ObjectIdentifier: any CoreService] = [:]

    /// Creates the services. This is not part of the initializer, because the services that call ``observers`` are created earlier.
    func start(_ features: [any NodeFeature], on context: CoreContext) -> Self {
        let services = features.flatMap { $0.makeServices(context) }
        list = CoreServiceList(services)
        for case let service? in services {
            let previous = byType.updateValue(service, forKey: ObjectIdentifier(type(of: service)))
            invariant(previous == nil, "a core must have only one service of each type")
            if let observer = service as? any FeatureObserver { observers.append(observer) }
        }
        return self
    }

    func service<Service: CoreService>(_: Service.Type) -> Service {
        guard let service = byType[ObjectIdentifier(Service.self)] as? Service else { violated("a job must go to a core with its service") }
        return service
    }

    func turn(at now: Instant) -> Instant? { list.turn(at: now) }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { list.metadataChanged(delta, image) }
}
