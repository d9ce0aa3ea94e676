using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>A link to a source cluster whose topics this cluster mirrors.</summary>
/// <param name="Id">Chosen by the creator, so that a repeated command is recognized.</param>
/// <param name="SourceClusterId">The pinned id of the source. Mirroring stops when the source reports another id.</param>
internal sealed record ClusterLink(Guid Id, string Name, ClusterLinkSettings Settings, string SourceClusterId)
{
    /// <summary>Gets the number of changes since the link was created. The controller maintains it.</summary>
    public int Revision { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>Gets whether the whole link was promoted or failed over. The controller creates no more mirrors for it.</summary>
    public bool IsSwitched { get; init; }

    /// <summary>
    /// Gets whether the whole link is being promoted. New mirrors join the promotion, and the controller clears the flag when no mirror
    /// is waiting any more.
    /// </summary>
    public bool IsPromoting { get; init; }

    /// <summary>Gets the principal whose ACLs apply to the link, such as <c>User:alice</c>.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Gets the client address of <see cref="Owner"/>, for ACLs that name a host.</summary>
    public string OwnerHost { get; init; } = "";

    /// <summary>Gets the groups that <see cref="Owner"/> had when it configured the link, separated by line feeds.</summary>
    public string OwnerGroups { get; init; } = "";

    /// <summary>Returns the link with each hidden property replaced by a function of its value and its place.</summary>
    public ClusterLink MapSecrets(Func<string, string, string> map) =>
        this with { Settings = Settings with { Properties = Settings.Properties.MapSecrets(Name, map) } };
}

/// <summary>What a link mirrors, and how it connects. Patterns are regular expressions that match a whole source name.</summary>
/// <param name="Source">The bootstrap servers, as comma-separated <c>HOST:PORT</c> pairs.</param>
/// <param name="Topics">The pattern of the topics to mirror.</param>
internal sealed record ClusterLinkSettings(string Source, string Topics)
{
    public ClusterLinkProperties Properties { get; init; } = ClusterLinkProperties.Empty;

    /// <summary>Gets the pattern of the groups whose offsets are copied; empty for none.</summary>
    public string Groups { get; init; } = ".*";

    /// <summary>Gets the prefix of the local topic names. It cannot change while the link has mirrors.</summary>
    public string Prefix { get; init; } = "";

    public bool SyncAcls { get; init; }

    /// <summary>Gets the bandwidth limit; 0 for none.</summary>
    public long MaxBytesPerSecond { get; init; }
}

/// <summary>Kafka client properties for the source, compared by value. They contain secrets: show only <see cref="Redact"/>.</summary>
internal sealed record ClusterLinkProperties(ImmutableSortedDictionary<string, string> Values)
{
    public const string Hidden = "[hidden]";

    public static ClusterLinkProperties Empty { get; } = new(ImmutableSortedDictionary<string, string>.Empty);

    public static ClusterLinkProperties Of(IEnumerable<KeyValuePair<string, string>> values) =>
        new(values.ToImmutableSortedDictionary(StringComparer.Ordinal));

    /// <summary>Returns whether a value may be shown. Unknown properties are secret, so a misspelled name leaks nothing.</summary>
    public static bool IsPublic(string name) => name
        is "security.protocol" or "sasl.mechanism" or "sasl.kerberos.service.name" or "client.id" or "ssl.enabled.protocols"
        or "ssl.endpoint.identification.algorithm" or "ssl.truststore.type" or "ssl.truststore.location" or "ssl.keystore.type"
        or "ssl.keystore.location";

    /// <summary>Returns the properties with <see cref="Hidden"/> in place of each secret.</summary>
    public ImmutableSortedDictionary<string, string> Redact() => Values.ToImmutableSortedDictionary(
        static entry => entry.Key, static entry => IsPublic(entry.Key) ? entry.Value : Hidden, StringComparer.Ordinal);

    /// <summary>Replaces each hidden property by a function of its value and its place.</summary>
    public ClusterLinkProperties MapSecrets(string link, Func<string, string, string> map) => Of(Values.Select(
        entry => IsPublic(entry.Key) ? entry : new(entry.Key, map(entry.Value, $"{entry.Key} of link {link}"))));

    public bool Equals(ClusterLinkProperties? other) => other?.Values.Count == Values.Count && Values.All(other.Values.Contains);

    public override int GetHashCode() => Values.Count;

    public override string ToString() => string.Join(", ", Redact().Select(static entry => $"{entry.Key}={entry.Value}"));
}
