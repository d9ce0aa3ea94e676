using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Client;

/// <summary>Settings of everybody who reads, alone or in a group of whatever type.</summary>
public abstract class ReadingOptions : ClientOptions
{
    private protected ReadingOptions()
    {
    }

    [SetsRequiredMembers]
    private protected ReadingOptions(PropertyValues values)
        : base(values)
    {
        ClientRack = values.Text("client.rack");
        MaxPollIntervalMs = values.Number("max.poll.interval.ms", MaxPollIntervalMs);
        FetchMinBytes = values.Number("fetch.min.bytes", FetchMinBytes);
        FetchMaxBytes = values.Number("fetch.max.bytes", FetchMaxBytes);
        FetchMaxWaitMs = values.Number("fetch.max.wait.ms", FetchMaxWaitMs);
        CheckCrcs = values.Flag("check.crcs", CheckCrcs);
        AllowAutoCreateTopics = values.Flag("allow.auto.create.topics", AllowAutoCreateTopics);
    }

    /// <summary>Where this consumer is, for whoever assigns partitions (<c>client.rack</c>).</summary>
    public string? ClientRack { get; init; }

    /// <summary>How long a member may be without asking for records before it leaves its group; a rebalance of a classic group waits for it as long.</summary>
    public int MaxPollIntervalMs { get; init; } = 300_000;

    /// <summary>The broker answers when it has so much, or after <see cref="FetchMaxWaitMs"/>.</summary>
    public int FetchMinBytes { get; init; } = 1;

    /// <summary>The most that one fetch brings; a larger batch comes alone.</summary>
    public int FetchMaxBytes { get; init; } = 52_428_800;

    /// <summary>How long the broker waits for <see cref="FetchMinBytes"/>.</summary>
    public int FetchMaxWaitMs { get; init; } = 500;

    /// <summary>The largest batch after decompression.</summary>
    public int MaxDecompressedBatchBytes { get; init; } = 268_435_456;

    /// <summary>Whether the checksum of each batch is checked.</summary>
    public bool CheckCrcs { get; init; } = true;

    /// <summary>Whether unknown topics may be created by the broker.</summary>
    public bool AllowAutoCreateTopics { get; init; } = true;

    internal virtual void ValidateReading()
    {
        AtLeast(0, FetchMinBytes, nameof(FetchMinBytes));
        AtLeast(1, FetchMaxBytes, nameof(FetchMaxBytes));
    }
}
