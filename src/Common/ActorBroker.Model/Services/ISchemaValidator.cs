using ActorBroker.Model.Configs;

namespace ActorBroker.Model.Services;

/// <summary>The produce path's view of the node's schema registry. Implementations are thread-safe.</summary>
internal interface ISchemaValidator
{
    /// <summary>Returns a validator for the keys or the values of one batch, or null if the registry is not loaded.</summary>
    /// <param name="mayParse">False on a network thread, where a schema that must first be parsed counts as unknown.</param>
    IFieldValidator? ForBatch(string topic, SchemaValidation rules, bool isKey, bool mayParse);

    /// <summary>Loads the registry if necessary, and waits until it has every schema that was registered before the call.</summary>
    /// <exception cref="IOException">The registry is unavailable.</exception>
    Task CatchUpAsync(CancellationToken cancellation);
}

/// <summary>Validates keys or values from memory, on one thread.</summary>
internal interface IFieldValidator
{
    /// <summary>Returns null if the field is valid.</summary>
    /// <param name="header">The value of the field's schema id header; empty if it has none.</param>
    FieldRejection? Validate(ReadOnlySpan<byte> field, ReadOnlySpan<byte> header);
}

/// <param name="IsUnknownSchema">Whether the field may be valid after the registry has caught up.</param>
internal sealed record FieldRejection(string Message, bool IsUnknownSchema = false);
