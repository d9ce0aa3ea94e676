using System.Globalization;
using ActorBroker.Model.Options;

namespace ActorBroker.Diagnosis;

/// <summary>What can be said of a node from its settings and its machine alone. Runs at each start, and with <c>actorbroker doctor</c>.</summary>
public static class NodeChecks
{
    /// <summary>Files and sockets that a node has beside logs and clients.</summary>
    private const int OtherFiles = 200;

    /// <summary>The open log files that a node should have room for. It keeps more only within half of its limit.</summary>
    private const int EnoughLogFiles = 2_000;

    /// <summary>With room for so many, who needs more knows it.</summary>
    private const int EnoughClients = 1_000;

    private const string MinInSync = "min.insync.replicas";

    /// <param name="maxOpenFiles">What the process may open; null when the system does not say.</param>
    /// <param name="freeBytes">Of the volume that a directory is on; null when the system does not say.</param>
    public static IEnumerable<Finding> Of(BrokerOptions options, long? maxOpenFiles, Func<string, long?> freeBytes) =>
        [.. OfSettings(options), .. OAuthChecks.Of(options),
            .. Files(options, maxOpenFiles), .. options.Storage.DataDirs.SelectMany(directory => Disk(directory, options, freeBytes(directory)))];

    /// <summary>What the system lets a process open; null where it does not say.</summary>
    /// <param name="process">Null for this one.</param>
    public static long? MaxOpenFilesOf(int? process)
    {
        try
        {
            // Max open files            1048576              1048576              files
            var line = File.ReadLines($"/proc/{process?.ToString(CultureInfo.InvariantCulture) ?? "self"}/limits").FirstOrDefault(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
            return line?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, _, var soft, ..] && long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) ? limit : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public static long? FreeBytes(string directory)
    {
        try
        {
            return Directory.Exists(directory) ? new DriveInfo(directory).AvailableFreeSpace : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    internal static IEnumerable<Finding> OfSettings(BrokerOptions options)
    {
        // A cluster decides the factors that are not set, and doctor checks its result.
        bool IsFinal(ReplicationChoices setting) => !options.Cluster.IsClustered || options.ReplicationChoices.HasFlag(setting);

        if (Default(options, MinInSync) is { } least && least > options.Topics.DefaultReplicationFactor
            && IsFinal(ReplicationChoices.Topics))
        {
            yield return Finding.Warning(
                $"new topics have only {options.Topics.DefaultReplicationFactor} replica(s), although {MinInSync} is {least}",
                $"Raise default.replication.factor to at least {least}, or lower {MinInSync}");
        }

        if (options.Transactions.StateTopicMinInSyncReplicas > options.Transactions.StateTopicReplicationFactor
            && IsFinal(ReplicationChoices.Transactions))
        {
            yield return Finding.Problem(
                $"__transaction_state has {options.Transactions.StateTopicReplicationFactor} replica(s), but transactions need "
                + $"{options.Transactions.StateTopicMinInSyncReplicas} in sync",
                "Raise transaction.state.log.replication.factor, or lower transaction.state.log.min.isr");
        }

        if (options.Cluster.Voters.Count >= 3 && options.Groups.OffsetsTopicReplicationFactor == 1 && IsFinal(ReplicationChoices.Offsets))
        {
            yield return Finding.Warning(
                "the cluster has several nodes, but group state and offsets have only one replica",
                "Set offsets.topic.replication.factor to 3 before the first group is created, as in hocon/cluster.conf");
        }

        if (options.Producers.IdExpirationMs < options.Transactions.MaxTimeoutMs)
        {
            yield return Finding.Warning(
                "a producer id may expire while its transaction is still open",
                "Set producer.id.expiration.ms higher than transaction.max.timeout.ms");
        }

        if (Default(options, "retention.bytes") is { } kept and > 0 && Default(options, "segment.bytes") is { } segment && kept < segment)
        {
            yield return Finding.Warning(
                $"retention deletes whole segments of {segment} bytes, so partitions will exceed the retention limit of {kept} bytes",
                "Set log.segment.bytes lower than log.retention.bytes");
        }
    }

    private static IEnumerable<Finding> Files(BrokerOptions options, long? limit)
    {
        if (limit is { } most
            && most - Math.Min(options.Storage.MaxOpenFiles, Math.Max(EnoughLogFiles, most / 2)) - OtherFiles is var clients
            && clients < Math.Min(options.Limits.MaxConnections, EnoughClients))
        {
            yield return Finding.Warning(
                $"the process is limited to {most} open files and sockets, which is enough for only {Math.Max(0, clients)} clients",
                "Raise the limit (ulimit -n, or LimitNOFILE of the service)");
        }
    }

    private static IEnumerable<Finding> Disk(string directory, BrokerOptions options, long? free)
    {
        if (free is { } left && left < options.Storage.MinFreeBytes)
        {
            yield return Finding.Problem(
                $"{directory} has {left} bytes free, and writes are rejected below {options.Storage.MinFreeBytes} bytes",
                "Free up disk space, or reduce topic retention");
        }
    }

    /// <summary>Of new topics; null when nothing is set.</summary>
    private static long? Default(BrokerOptions options, string name) =>
        options.Topics.Defaults.TryGetValue(name, out var text) && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : null;
}
