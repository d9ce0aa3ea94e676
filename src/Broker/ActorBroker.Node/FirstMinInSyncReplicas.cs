using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>Stores <c>first-min-insync-replicas</c> as the default of a new cluster, before its first broker registers.</summary>
internal static class FirstMinInSyncReplicas
{
    private const string Name = TopicConfigNames.MinInsyncReplicas;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Does nothing if the cluster has had a broker, or if the node's own settings change the default.</summary>
    /// <exception cref="IOException">The controller rejects the value.</exception>
    public static async Task StoreAsync(BrokerOptions options, MetadataParts metadata, ILogger logger, CancellationToken stop)
    {
        if (options.FirstMinInSyncReplicas <= 1 || options.Topics.Defaults.ContainsKey(Name))
        {
            return;
        }

        var edit = new ConfigEdit(Name, ConfigOperation.Set, options.FirstMinInSyncReplicas.ToString(CultureInfo.InvariantCulture));
        var ifUnset = new ResourceEdits(ConfigResource.AllBrokers, [edit], Replace: false)
        {
            Expected = ImmutableSortedDictionary<string, string?>.Empty.Add(Name, null),
        };
        var timeout = TimeSpan.FromMilliseconds(options.Cluster.ControllerTimeoutMs);
        while (metadata.Cluster.Image is { Brokers.IsEmpty: true, Topics.IsEmpty: true })
        {
            switch (await TryAlterAsync(metadata.Controller, ifUnset, timeout, stop).ConfigureAwait(false))
            {
                case { IsOk: true }:
                    NodeTrace.FirstMinInSyncReplicasStored(logger, options.FirstMinInSyncReplicas);
                    return;
                case { Error: MetadataError.InvalidUpdateVersion }:
                    // Another node was first.
                    return;
                case { Error: not (MetadataError.NotController or MetadataError.DiskFull) } rejection:
                    throw new IOException($"failed to store first-min-insync-replicas: {rejection.Message}");
            }

            await Task.Delay(RetryDelay, stop).ConfigureAwait(false);
        }
    }

    /// <returns>Null if no controller responded in time.</returns>
    private static async Task<Verdict?> TryAlterAsync(IActorRef controller, ResourceEdits edits, TimeSpan timeout, CancellationToken stop)
    {
        try
        {
            var reply = await controller.Ask(new AlterConfigs([edits], ValidateOnly: false), timeout, stop).ConfigureAwait(false);
            return reply is AlterConfigsReply altered ? altered.Resources[0].Verdict : (reply as VerdictReply)?.Verdict;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
