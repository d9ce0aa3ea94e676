namespace ActorBroker.Connect.Serdes;

/// <summary>The settings of Confluent's AvroConverter that affect the mapping between Connect and Avro.</summary>
internal sealed record AvroMappingOptions
{
    /// <summary><c>connect.meta.data</c>: whether <c>connect.*</c> properties carry what Avro cannot express.</summary>
    public bool ConnectMetaData { get; init; } = true;

    /// <summary><c>enhanced.avro.schema.support</c>: whether enums are written as enums, and union fields have full names.</summary>
    public bool EnhancedSchemaSupport { get; init; }

    /// <summary><c>scrub.invalid.names</c>: whether invalid characters in names are replaced rather than rejected.</summary>
    public bool ScrubInvalidNames { get; init; }

    /// <summary><c>ignore.default.for.nullables</c>: whether a null optional field stays null despite its default.</summary>
    public bool? IgnoreDefaultForNullables { get; init; }

    /// <summary>Gets whether every column of a change event is optional, so that its schema can read older rows.</summary>
    public bool OptionalColumns { get; init; }

    /// <summary><c>allow.optional.map.keys</c>: whether a map with optional string keys becomes an Avro map.</summary>
    public bool AllowOptionalMapKeys { get; init; }

    /// <summary>
    /// Gets whether a precision below the scale is raised, because readers of files reject it. The converter must register the same
    /// schema as Confluent's, which leaves it.
    /// </summary>
    public bool RepairsDecimals { get; init; }
}
