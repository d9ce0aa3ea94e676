using System.Collections.Immutable;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata;

/// <summary>
/// The options of a node as they are now: those that it was started with, below what was set at run time for all brokers, below what was set for this one (KIP-226). Rooms that let a setting change ask for it at each use:
/// what they get is immutable, and a new one only when such a setting has changed. Any thread.
/// </summary>
/// <param name="started">What the node was started with.</param>
/// <param name="cluster">Has the settings that were made at run time.</param>
public sealed class LiveOptions(BrokerOptions started, ClusterState cluster)
{
    private readonly ConfigResource self = ConfigResource.Broker(started.Node.Id);
    private volatile Merged merged = new(
        ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Empty, ImmutableSortedDictionary<string, string>.Empty, ImmutableSortedDictionary<string, string>.Empty, started);

    /// <summary>What the node was started with.</summary>
    public BrokerOptions Started => started;

    /// <summary>Two reads while nothing changes: nothing that is asked often needs to keep it.</summary>
    public BrokerOptions Current => In(cluster.Image);

    /// <summary>With the settings of an image.</summary>
    public BrokerOptions In(ClusterImage image)
    {
        var known = merged;
        if (!ReferenceEquals(known.Configs, image.Configs))
        {
            var (ofAll, own) = (image.ConfigOf(ConfigResource.AllBrokers), image.ConfigOf(self));
            // Most changes are of topics.
            var options = ReferenceEquals(ofAll, known.OfAll) && ReferenceEquals(own, known.Own) ? known.Options : With(ofAll, own);
            merged = known = new Merged(image.Configs, ofAll, own, options);
        }

        return known.Options;
    }

    /// <summary>As they would be with these settings made at run time.</summary>
    public BrokerOptions With(IReadOnlyDictionary<string, string> ofAll, IReadOnlyDictionary<string, string> own) => BrokerConfigs.With(BrokerConfigs.With(started, ofAll), own);

    /// <summary>Calls with the options as they are now, and with each later ones before anybody who waits for the change goes on. It must be short and must not throw.</summary>
    public void Follow(Action<BrokerOptions> changed)
    {
        BrokerOptions? last = null;
        cluster.Follow(() =>
        {
            var latest = Current;
            if (!ReferenceEquals(Interlocked.Exchange(ref last, latest), latest))
            {
                changed(latest);
            }
        });
    }

    private sealed record Merged(
        ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Configs, ImmutableSortedDictionary<string, string> OfAll, ImmutableSortedDictionary<string, string> Own, BrokerOptions Options);
}
