namespace ActorBroker.Client.Serdes;

/// <summary>How a serde derives the subject under which it registers or finds a schema.</summary>
public enum SubjectNameStrategy
{
    /// <summary><c>{topic}-key</c> or <c>{topic}-value</c>.</summary>
    Topic,

    /// <summary>The full name of the Avro record or Protobuf message, or the title of the JSON Schema.</summary>
    Record,

    /// <summary><c>{topic}-{record name}</c>.</summary>
    TopicRecord,
}

/// <summary>The options common to all serdes.</summary>
public sealed class SerdeOptions
{
    /// <summary>Gets whether the serde handles keys instead of values. The default is false.</summary>
    public bool IsKey { get; init; }

    /// <summary>Gets how subjects are named. The default is <see cref="SubjectNameStrategy.Topic"/>.</summary>
    public SubjectNameStrategy SubjectNameStrategy { get; init; }

    /// <summary>Gets whether a new schema is registered. If false, the subject must already have it. The default is true.</summary>
    public bool AutoRegisterSchemas { get; init; } = true;

    /// <summary>Gets whether schemas are normalized when they are registered or looked up. The default is false.</summary>
    public bool NormalizeSchemas { get; init; }

    /// <summary>
    /// Gets whether values are written with the subject's latest version, in which case nothing is registered. A value
    /// that does not fit that version is rejected. The default is false.
    /// </summary>
    public bool UseLatestVersion { get; init; }

    /// <summary>Gets the interval at which the latest version is refreshed, in milliseconds. The default is 60,000.</summary>
    public int LatestVersionRefreshMs { get; init; } = 60_000;
}
