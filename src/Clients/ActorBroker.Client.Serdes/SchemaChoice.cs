namespace ActorBroker.Client.Serdes;

/// <summary>Selects the schema to write with: by <see cref="Id"/>, or else <see cref="Schema"/>, or else <see cref="Version"/>.</summary>
internal sealed record SchemaChoice
{
    public int? Id { get; init; }

    public SchemaDefinition? Schema { get; init; }

    /// <summary>Gets whether <see cref="Schema"/> is registered. Otherwise the subject must already have it.</summary>
    public bool Registers { get; init; } = true;

    public bool Normalizes { get; init; }

    /// <summary>Gets the version, or -1 for the latest.</summary>
    public int Version { get; init; } = -1;

    /// <summary>Gets the subject. By default, the strategy derives it.</summary>
    public string? Subject { get; init; }

    /// <summary>Gets the subject name strategy. By default, it is the one with which the topic validates records.</summary>
    public SubjectNameStrategy? Strategy { get; init; }

    /// <summary>Gets the full name for a record name strategy. By default, it is that of <see cref="Schema"/>.</summary>
    public string? RecordName { get; init; }

    /// <summary>Gets the name of the Protobuf message. Without <see cref="Schema"/>, a record name strategy needs its full name.</summary>
    public string? Message { get; init; }
}
