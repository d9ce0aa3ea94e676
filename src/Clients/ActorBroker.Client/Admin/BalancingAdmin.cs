using System.Globalization;
using ActorBroker.Model;
using HiddenTopicsEntry = ActorBroker.Model.Configs.HiddenTopicsEntry;

namespace ActorBroker.Client;

/// <summary>Reads traffic and manages broker modes. Kafka and earlier releases report neither, and reject changes.</summary>
internal sealed class BalancingAdmin(KafkaAdmin admin)
{
    public async Task<BrokerModes> DescribeModesAsync(CancellationToken cancellation = default) => BrokerModes.From(
        await ReadAsync(null, [BrokerModes.DrainingConfig, BrokerModes.MaintenanceConfig], cancellation).ConfigureAwait(false));

    /// <exception cref="KafkaException">The broker is not registered, or the cluster has brokers that do not support modes.</exception>
    public async Task SetModeAsync(int broker, BrokerMode mode, CancellationToken cancellation = default)
    {
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Broker(null)] =
                [Edit(BrokerModes.DrainingConfig, BrokerMode.Draining), Edit(BrokerModes.MaintenanceConfig, BrokerMode.Maintenance)],
        };
        (await admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false)).Single().ThrowIfFailed();

        ConfigChange Edit(string name, BrokerMode listed) =>
            new(name, mode == listed ? ConfigOperation.Append : ConfigOperation.Subtract, broker.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the busiest partitions of a live broker.</summary>
    public async Task<IReadOnlyList<PartitionTraffic>> DescribeTrafficAsync(int broker, CancellationToken cancellation = default)
    {
        var entries = await ReadAsync(broker, [PartitionTraffic.EntryName], cancellation).ConfigureAwait(false);
        return [.. PartitionTraffic.Parse(entries.GetValueOrDefault(PartitionTraffic.EntryName))];
    }

    /// <summary>Returns whether the cluster reports topics that the caller is not authorized to describe.</summary>
    public async Task<bool> HasHiddenTopicsAsync(CancellationToken cancellation = default)
    {
        var entries = await ReadAsync(null, [HiddenTopicsEntry.Name], cancellation).ConfigureAwait(false);
        return HiddenTopicsEntry.Parse(entries.GetValueOrDefault(HiddenTopicsEntry.Name));
    }

    private async Task<Dictionary<string, string>> ReadAsync(int? broker, string[] names, CancellationToken cancellation)
    {
        var found = await admin.DescribeConfigsAsync([ConfigResource.Broker(broker)], names, false, cancellation).ConfigureAwait(false);
        var description = found.Single();
        KafkaException.ThrowIf(description.Error, description.Message);
        return description.Entries.ToDictionary(static entry => entry.Name, static entry => entry.Value ?? "");
    }
}
