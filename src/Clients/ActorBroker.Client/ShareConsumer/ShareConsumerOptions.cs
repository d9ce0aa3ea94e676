using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Who says that a record is done (<c>share.acknowledgement.mode</c>).</summary>
public enum ShareAcknowledgementMode
{
    /// <summary>A record is accepted once the next one is asked for, unless something else was said of it.</summary>
    Implicit,

    /// <summary>The user, of each record; what nothing is said of goes to others when its lock ends.</summary>
    Explicit,
}

/// <summary>How many records the broker gives at a time (<c>share.acquire.mode</c>, KIP-1206).</summary>
public enum ShareAcquireMode
{
    /// <summary>Whole batches of the log, so that there may be more than <see cref="ShareConsumerOptions.MaxPollRecords"/>.</summary>
    BatchOptimized = 0,

    /// <summary>Never more than <see cref="ShareConsumerOptions.MaxPollRecords"/>.</summary>
    RecordLimit = 1,
}

/// <summary>Settings of a member of a share group; names and defaults follow Kafka's.</summary>
public sealed class ShareConsumerOptions : ReadingOptions
{
    /// <summary>Typed options; <see cref="FromProperties"/> takes names.</summary>
    public ShareConsumerOptions()
    {
    }

    [SetsRequiredMembers]
    private ShareConsumerOptions(PropertyValues values)
        : base(values)
    {
        GroupId = values.Text("group.id") ?? throw values.Wrong("group.id", "is missing, and a share consumer needs it.");
        AcknowledgementMode = values.OneOf("share.acknowledgement.mode", AcknowledgementMode, ("implicit", ShareAcknowledgementMode.Implicit), ("explicit", ShareAcknowledgementMode.Explicit));
        AcquireMode = values.OneOf("share.acquire.mode", AcquireMode, ("batch_optimized", ShareAcquireMode.BatchOptimized), ("record_limit", ShareAcquireMode.RecordLimit));
        MaxPollRecords = values.Number("max.poll.records", MaxPollRecords);
    }

    /// <summary>The share group.</summary>
    public required string GroupId { get; init; }

    /// <summary>Who says that a record is done.</summary>
    public ShareAcknowledgementMode AcknowledgementMode { get; init; } = ShareAcknowledgementMode.Implicit;

    /// <summary>How many records the broker gives at a time.</summary>
    public ShareAcquireMode AcquireMode { get; init; } = ShareAcquireMode.BatchOptimized;

    /// <summary>Records that each node gives at a time; nobody else has them meanwhile.</summary>
    public int MaxPollRecords { get; init; } = 500;

    /// <inheritdoc cref="ClientOptions.FromProperties"/>
    public static new ShareConsumerOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? loggers = null) => new(new PropertyValues(properties)) { LoggerFactory = loggers };

    internal override void ValidateReading()
    {
        base.ValidateReading();
        AtLeast(1, MaxPollRecords, nameof(MaxPollRecords));
    }
}
