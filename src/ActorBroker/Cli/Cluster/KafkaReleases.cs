namespace ActorBroker.Cli.Cluster;

/// <summary>The levels of features that come with Kafka's releases.</summary>
internal static class KafkaReleases
{
    public const string Metadata = "metadata.version";

    /// <summary>The newest release whose features are known here.</summary>
    public const string Latest = "4.4";

    /// <summary>Of the first level of metadata.version that Kafka 4.4 still knows.</summary>
    private const int FirstMetadataLevel = 7;

    /// <summary>Level after level.</summary>
    private static readonly string[] MetadataNames =
    [
        "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0",
        "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0",
        "4.4-IV0", "4.4-IV1", "4.4-IV2",
    ];

    private static readonly string[] Others = ["kraft.version", "transaction.version", "group.version", "eligible.leader.replicas.version", "share.version", "streams.version"];

    /// <summary>Of the <see cref="Others"/>, in their order.</summary>
    private static readonly (string Release, short[] Levels)[] Releases =
    [
        ("3.3", [0, 0, 0, 0, 0, 0]), ("3.4", [0, 0, 0, 0, 0, 0]), ("3.5", [0, 0, 0, 0, 0, 0]), ("3.6", [0, 0, 0, 0, 0, 0]), ("3.7", [0, 0, 0, 0, 0, 0]), ("3.8", [0, 0, 0, 0, 0, 0]),
        ("3.9", [1, 0, 0, 0, 0, 0]), ("4.0", [1, 2, 1, 0, 0, 0]), ("4.1", [1, 2, 1, 1, 0, 0]), ("4.2", [1, 2, 1, 1, 1, 1]),
        ("4.3", [1, 2, 1, 1, 1, 1]), (Latest, [1, 2, 1, 1, 2, 1]),
    ];

    /// <summary>The levels of a release, by feature.</summary>
    /// <exception cref="CommandException">There is no such release.</exception>
    public static IReadOnlyList<(string Feature, short Level)> Of(string release)
    {
        var found = Array.Find(Releases, known => known.Release == release);
        return found.Release is null
            ? throw CommandException.Usage(
                $"unknown release {release}; expected one of {string.Join(", ", Releases.Select(static known => known.Release))}.")
            : [(Metadata, LastMetadataLevel(release)), .. Others.Zip(found.Levels)];
    }

    /// <summary>A level as people write it: that of metadata.version has a name.</summary>
    public static string Name(string feature, short level) =>
        feature == Metadata && level >= FirstMetadataLevel && level < FirstMetadataLevel + MetadataNames.Length ? MetadataNames[level - FirstMetadataLevel] : $"{level}";

    /// <summary>Reads a level, for metadata.version also by its name or that of a release.</summary>
    /// <exception cref="CommandException">It is none.</exception>
    public static short Level(string feature, string text) =>
        short.TryParse(text, out var level) && level >= 0 ? level
        : feature == Metadata && Array.IndexOf(MetadataNames, text) is >= 0 and var index ? (short)(FirstMetadataLevel + index)
        : feature == Metadata && Array.Exists(Releases, known => known.Release == text) ? LastMetadataLevel(text)
        : throw CommandException.Usage($"{feature}: expected a level, found \"{text}\".");

    private static short LastMetadataLevel(string release) => (short)(FirstMetadataLevel + Array.FindLastIndex(MetadataNames, name => name.StartsWith($"{release}-", StringComparison.Ordinal)));
}
