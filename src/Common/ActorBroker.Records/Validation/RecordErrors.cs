namespace ActorBroker.Records;

/// <summary>Collects the records that break a rule about single records. Messages are shared, so a batch full of bad records costs little.</summary>
internal ref struct RecordErrors(in ValidationOptions options)
{
    private readonly bool needsKey = options.IsCompacted;
    private readonly bool checksTimestamp = options.TimestampType == TimestampType.CreateTime;
    private readonly long earliest = options.EarliestTimestamp;
    private readonly long latest = options.LatestTimestamp;
    private List<RecordError>? errors;
    private bool hasInvalidTimestamp;
    private int index;

    internal readonly bool Any => errors is not null;

    /// <summary>Looks at the next record.</summary>
    internal void Check(in Record record)
    {
        if (needsKey && !record.Key.HasValue)
        {
            Add("Compacted topics do not accept records without a key.");
        }
        else if (checksTimestamp && record.Timestamp != RecordBatch.NoTimestamp && (record.Timestamp < earliest || record.Timestamp > latest))
        {
            hasInvalidTimestamp = true;
            Add("The timestamp is too far from the broker's time.");
        }
        index++;
    }

    internal readonly ValidationResult ToResult() => hasInvalidTimestamp
        ? ValidationResult.Fail(AppendError.InvalidTimestamp,
            $"One or more records were rejected: timestamps must be between {earliest} and {latest}.", errors)
        : ValidationResult.Fail(AppendError.InvalidRecord, "One or more records were rejected: this topic is compacted and needs keys.", errors);

    private void Add(string message)
    {
        errors ??= [];
        if (errors.Count < BatchValidator.MaximumRecordErrors)
        {
            errors.Add(new RecordError(index, message));
        }
    }
}
