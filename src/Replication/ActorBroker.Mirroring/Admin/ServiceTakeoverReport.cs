using ActorBroker.Metadata;
using ActorBroker.Mirroring.Following;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Services;
using ClusterLinkResult = ActorBroker.Client.ClusterLinkResult;
using StandbyLog = ActorBroker.Client.StandbyLog;

namespace ActorBroker.Mirroring.Admin;

/// <summary>Keeps a switch pending until the services that the link carried have taken over, and adds their notes.</summary>
internal static class ServiceTakeoverReport
{
    public static async Task<ClusterLinkResult> AddToAsync(ClusterLinkResult result, MirroringContext context, ClusterLinkCall call)
    {
        var image = context.Cluster.Image;
        var link = call.LinkIn(image);

        // The Iceberg catalog has no work to take over.
        var services = ServiceSelection.Candidates(Inventory.Of(context.BrokerOptions))
            .Where(static service => service.Name != Inventory.Iceberg)
            .Select(service => (service.Name, Mirror: ServiceSelection.MainMirrorOf(image, link, service)))
            .Where(static service => service.Mirror is not null).ToList();
        if (services is [] || result.Pending.Count > 0 || call.Request.DryRun || image.FindTopic(StandbyLog.Topic) is null)
        {
            return result;
        }

        var log = await StandbyLog.ReadAsync(context.LocalClientOptions(CallerIdentity.Node), call.Cancellation).ConfigureAwait(false);
        List<string> pending = [], warnings = [.. result.Warnings];
        foreach (var (name, mirror) in log.Has(link.Id) ? services : [])
        {
            if (log.FindTakeover(name, mirror!.Id.Value, mirror.PartitionOf(0).SealEpoch) is { } takeover)
            {
                warnings.AddRange(takeover.Notes);
            }
            else if (image.MirrorsOf(link.Id).Any(static one => one.IsReadOnly))
            {
                warnings.Add($"The {name} service stays dormant until all topics of link {link.Name} are switched.");
            }
            else if (context.Services?.Names.Contains(name) == true)
            {
                pending.Add($"The {name} service is taking over. If that takes long, 'actorbroker doctor' shows its last error.");
            }
            else
            {
                warnings.Add($"The {name} service is disabled on broker {context.Self}. It takes over on the leader of its topic "
                    + $"{image.TopicNames[mirror.Id]}, once it is enabled there. Repeat this command then to see the result.");
            }
        }

        return result with { Pending = pending, Warnings = warnings };
    }
}
