using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.WebConsole;

namespace ActorBroker.Services;

/// <summary>Says in the console's words what the cluster's metadata say.</summary>
internal static class ConsoleNodes
{
    private const string Broker = "broker";
    private const string Controller = "controller";

    /// <summary>The brokers, and the controllers that are none: whether those are alive the metadata do not say, and they count as alive.</summary>
    public static IReadOnlyList<KnownNode> Of(ClusterImage image, IReadOnlyList<VoterOptions> voters)
    {
        var controllers = voters.Select(static voter => voter.Id).ToHashSet();
        var brokers = image.Brokers.Values.Select(broker => new KnownNode(
            broker.Id.Value, !broker.Fenced, controllers.Count == 0 || controllers.Contains(broker.Id) ? [Broker, Controller] : [Broker], broker.Rack,
            [.. broker.Endpoints.Where(static endpoint => endpoint.Listener is not (InternalListeners.Cluster or InternalListeners.Links or InternalListeners.Tunnels))
                .Select(static endpoint => new NodeListener(endpoint.Listener, new HostPort(endpoint.Host, endpoint.Port).ToString()))],
            broker.Epoch.Value));
        var others = controllers.Where(id => !image.Brokers.ContainsKey(id)).Select(static id => new KnownNode(id.Value, true, [Controller], null, [], -1));
        return [.. brokers.Concat(others).OrderBy(static node => node.Id)];
    }

    public static AclRow Of(Acl acl) => new(
        AclRow.NameOf(acl.ResourceType), acl.ResourceName, AclRow.NameOf(acl.PatternType), acl.Principal, acl.Host, AclRow.NameOf(acl.Operation), AclRow.NameOf(acl.Permission));
}
