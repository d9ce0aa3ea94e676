using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;
using ActorBroker.Records;

namespace ActorBroker.Server.Producing;

/// <summary>Checks the records of a well-formed batch against the node's copy of the schema registry.</summary>
internal readonly struct BatchSchemaCheck(ISchemaValidator? validator, string topic, SchemaValidation rules, ReadOnlyMemory<byte> batch)
{
    private enum CheckPass
    {
        NetworkThread,
        BeforeCatchUp,
        AfterCatchUp,
    }

    /// <summary>Gets the number of invalid records after which the check stops.</summary>
    public int MaxErrors { get; init; } = BatchValidator.MaximumRecordErrors;

    public bool DecodesPayload => rules.DecodesPayload;

    /// <summary>Returns whether the batch is known to be valid without waiting, parsing or decoding.</summary>
    public bool PassesImmediately() => !rules.DecodesPayload && Run(CheckPass.NetworkThread, CancellationToken.None) is [];

    /// <summary>Returns the invalid records, or null if the registry must first load or catch up.</summary>
    public List<RecordError>? FindErrors(bool hasCaughtUp, CancellationToken cancellation) =>
        Run(hasCaughtUp ? CheckPass.AfterCatchUp : CheckPass.BeforeCatchUp, cancellation);

    private static FieldRejection? Validate(IFieldValidator? validator, OptionalBytes field, in Record record, ReadOnlySpan<byte> name)
    {
        if (validator is null || !field.HasValue)
        {
            return null;
        }

        // Deserializers use the last header with the name.
        scoped ReadOnlySpan<byte> last = default;
        foreach (var header in record.Headers)
        {
            last = header.Key.SequenceEqual(name) ? header.Value.Bytes : last;
        }

        return validator.Validate(field.Bytes, last);
    }

    private List<RecordError>? Run(CheckPass pass, CancellationToken cancellation)
    {
        var mayParse = pass != CheckPass.NetworkThread;
        var keys = rules.Key is null ? null : validator?.ForBatch(topic, rules, isKey: true, mayParse);
        var values = rules.Value is null ? null : validator?.ForBatch(topic, rules, isKey: false, mayParse);
        if ((rules.Key is not null && keys is null) || (rules.Value is not null && values is null))
        {
            return null;
        }

        // BatchValidator has bounded the decompressed size, and converted a message set to one batch.
        if (!RecordBatchView.TryRead(batch.Span, out var view, out _) || view.SizeInBytes != batch.Length
            || BatchRecords.TryOpen(view, Array.MaxLength, out var opened) != RecordsProblem.None)
        {
            throw new InvalidOperationException($"Failed to read a validated batch for topic {topic}.");
        }

        // If the id alone decides and all records have the same one, the first record stands for the batch.
        var isUniform = pass == CheckPass.NetworkThread
            && (keys is null || (rules.Key == SubjectNaming.Topic && UniformBatch.HasOneId(view, inKeys: true)))
            && (values is null || (rules.Value == SubjectNaming.Topic && UniformBatch.HasOneId(view, inKeys: false)));
        var count = isUniform ? 1 : view.RecordCount;
        using var records = opened;
        List<RecordError> errors = [];
        for (var index = 0; index < count && errors.Count < MaxErrors && records.MoveNext(); index++)
        {
            cancellation.ThrowIfCancellationRequested();
            var record = records.Current;
            if ((Validate(keys, record.Key, record, "__key_schema_id"u8)
                ?? Validate(values, record.Value, record, "__value_schema_id"u8)) is not { } rejection)
            {
                continue;
            }

            if (pass == CheckPass.NetworkThread || (pass == CheckPass.BeforeCatchUp && rejection.IsUnknownSchema))
            {
                return null;
            }

            errors.Add(new RecordError(index, rejection.Message));
        }

        return errors;
    }
}
