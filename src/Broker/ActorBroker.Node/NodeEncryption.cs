using ActorBroker.Metadata;
using ActorBroker.Model.Security;
using ActorBroker.Server;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>Proposes a broker's first key to the cluster, and keeps the metadata's secrets under the key that all have agreed on.</summary>
internal sealed partial class NodeEncryption(Broker broker, NodeEnvironment environment, ILogger logger)
{
    private const int MaxStartAttempts = 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Gets whether the cluster had no broker when this node started.</summary>
    public bool IsFounder { get; init; }

    private KeyRing Keys => broker.Options.Encryption.Keys;

    private (string Service, string Topic)[] Holders =>
        [("connect", broker.Options.Connect.ConfigTopic), ("queues", broker.Options.Queues.Topic)];

    /// <exception cref="EncryptionException">The node lacks a key that the cluster uses.</exception>
    public static void DemandKeys(KeyRing keys, ClusterImage image)
    {
        if (EncryptionLedger.KeysInUse(image).FirstOrDefault(id => !keys.Has(id) && !keys.IsLost(id)) is { } missing)
        {
            throw new EncryptionException(
                $"the node cannot read the cluster's secrets: {keys.DescribeMissing(missing)}. No secret was changed. Add that key to "
                + $"encryption.keys-file or encryption.keys. If it is lost, add the entry lost:{missing}, and enter its secrets again");
        }
    }

    /// <summary>Completes when the proposal is stored, so that a new cluster stores no secret in the clear.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        broker.DescribeSecrets = Describe;
        var isDone = false;
        for (var attempt = 0; attempt < MaxStartAttempts && !isDone; attempt++)
        {
            // Brokers that start together invalidate each other's proposals. Without a change, the controller is unavailable.
            var image = broker.Cluster.Image;
            isDone = await TryApplyAsync(image).WaitAsync(stop).ConfigureAwait(false);
            if (broker.Cluster.Image.Version == image.Version)
            {
                break;
            }
        }

        if (!Keys.IsEmpty || !isDone)
        {
            _ = FollowAsync(stop);
        }
    }

    [LoggerMessage(60, LogLevel.Information, "the cluster encrypts secrets with the key {Key}; this node has the keys {Keys}")]
    private static partial void KeyChanged(ILogger logger, string key, string keys);

    private SecretsReport Describe()
    {
        var image = broker.Cluster.Image;
        var topics = Holders.Where(holder => image.FindTopic(holder.Topic) is not null)
            .Select(holder => (holder.Topic, Secrets: environment.ListSecrets?.Invoke(holder.Service))).ToList();
        return new(
            EncryptionLedger.ActiveKeyOf(image),
            Keys.ActiveId,
            [.. Keys.Ids],
            [.. Keys.LostIds],
            [.. EncryptionLedger.ListSecrets(image), .. topics.SelectMany(static topic => topic.Secrets ?? [])],
            [.. topics.Where(static topic => topic.Secrets is null).Select(static topic => topic.Topic)]);
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        var ids = string.Join(", ", Keys.Ids);
        var doneVersion = -1L;
        string? logged = null;
        while (true)
        {
            var image = broker.Cluster.Image;
            if (EncryptionLedger.ActiveKeyOf(image) is { } active && active != logged)
            {
                logged = active;
                KeyChanged(logger, active, ids);
            }

            if (image.Version != doneVersion && await TryApplyAsync(image).ConfigureAwait(false))
            {
                doneVersion = image.Version;
            }

            await Task.Delay(CheckInterval, environment.Clocks.Waits, stop).ConfigureAwait(false);
            await broker.Cluster.WhenAsync(next => next.Version != doneVersion, Timeout.InfiniteTimeSpan, environment.Clocks.Waits)
                .WaitAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Returns true if nothing was left to do. Otherwise the next image shows what has succeeded.</summary>
    private async Task<bool> TryApplyAsync(ClusterImage image)
    {
        var keys = Keys.In(image);
        var topics = Holders.Select(static holder => holder.Topic);
        List<ControllerCommand> commands = EncryptionLedger.PlanVote(image, broker.NodeId, Keys.ActiveId, IsFounder) is { } vote ? [vote]
            : keys.IsEmpty || (keys.ActiveId is { } active && !keys.Has(active)) ? []
            : [.. EncryptionLedger.PlanRenewal(image, keys), .. EncryptionLedger.PlanErasure(image, topics)];
        foreach (var command in commands)
        {
            await broker.AskController<ControllerReply>(command).ConfigureAwait(false);
        }

        return commands is [];
    }
}
