namespace ActorBroker.Configuration;

/// <summary>The nodes whose start depends on a key.</summary>
internal enum AkkaScope
{
    EveryNode,
    Cluster,
    ClusteredBroker,
}

/// <summary>What a node does with a key of Akka.NET, or with all keys of a section.</summary>
/// <param name="Path">The path below <c>akka</c>.</param>
internal abstract record AkkaKey(string Path);

/// <summary>A key that is passed on to Akka.NET.</summary>
internal sealed record TunableKey(string Path, AkkaValueRule Rule) : AkkaKey(Path)
{
    public AkkaScope Scope { get; init; }

    /// <summary>
    /// Gets whether an invalid value is only a warning. Akka.NET reads such a key late or leniently, so released nodes serve with it.
    /// </summary>
    public bool IsLenient { get; init; }

    /// <summary>Gets whether the key only adds debug events to the log.</summary>
    public bool NeedsDebugLog { get; init; }

    /// <summary>Gets whether the value is the path of a dispatcher's section.</summary>
    public bool NamesDispatcher { get; init; }

    /// <summary>Gets the path of the switch that must be on for Akka.NET to read this key; null for none.</summary>
    public string? Requires { get; init; }

    /// <summary>Gets the warning for a key that the node overrides for some of its actors; null for none.</summary>
    public string? Caveat { get; init; }
}

/// <summary>A key or a section that the node sets itself or never reads. It is not passed on.</summary>
/// <param name="Reason">Completes the phrase "has no effect, because", and gives the setting to use instead.</param>
/// <param name="Harmless">The values that request what the node does anyway, and so need no warning.</param>
internal sealed record IgnoredKey(string Path, string Reason, params string[] Harmless) : AkkaKey(Path);
