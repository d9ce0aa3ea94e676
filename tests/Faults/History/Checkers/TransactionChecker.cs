namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Finds everything in a history that transactions forbid. What producers do not know of may have gone either way, but as a whole.</summary>
internal static class TransactionChecker
{
    public static IReadOnlyList<Violation> Check(TransactionTrace history)
    {
        var stored = new StoredRecords(history);
        return
        [
            .. stored.Anomalies,
            .. TransactionChecks.Check(history, stored),
            .. FlowChecks.Check(history, stored),
            .. history.Readers.SelectMany(reader => ReaderChecks.Check(history, stored, reader)),
            .. history.Groups.SelectMany(group => GroupChecks.Check(history, stored, group)),
        ];
    }
}
