namespace ActorBroker.Client;

/// <summary>The arguments of a cluster link operation. Property names are part of the wire format.</summary>
/// <param name="Link">The name of the link; null to list or describe all links.</param>
internal sealed record ClusterLinkRequest(string? Link)
{
    /// <summary>Gets the link settings for create, alter and reverse. A null value removes a setting.</summary>
    public IReadOnlyDictionary<string, string?>? Settings { get; init; }

    /// <summary>Gets a regular expression that must match the whole local topic name; null for the whole link.</summary>
    public string? Topics { get; init; }

    /// <summary>Gets the only partition that resume applies to; null for all stopped partitions.</summary>
    public int? Partition { get; init; }

    /// <summary>Gets how resume resolves stopped partitions.</summary>
    public ClusterLinkResolution Resolution { get; init; }

    /// <summary>Gets how many offsets reverse may discard: the total that its dry run reported.</summary>
    public long MaxLostRecords { get; init; }

    /// <summary>Gets how long the broker waits for a switch to complete before it reports the progress.</summary>
    public int WaitMs { get; init; }

    /// <summary>Gets whether the operation is only validated and previewed.</summary>
    public bool DryRun { get; init; }
}

/// <summary>What resume does with a stopped partition.</summary>
internal enum ClusterLinkResolution
{
    /// <summary>Checks the source again. The partition stops again if the cause remains.</summary>
    Retry,

    /// <summary>Continues at the source's log start offset.</summary>
    SkipGap,

    /// <summary>Discards the local records that the source does not have.</summary>
    Truncate,
}
