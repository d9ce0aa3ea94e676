using System.Runtime.InteropServices;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Debezium;

namespace ActorBroker.Connectors.Postgres.Events;

/// <summary>A time in the three units of the envelope, boxed once for all the records that share it.</summary>
internal readonly struct EnvelopeTime(long micros)
{
    public object Millis { get; } = micros / 1000;

    public object Micros { get; } = micros;

    public object Nanos { get; } = micros * 1000;
}

/// <summary>What the records of a database transaction or a snapshot have in common.</summary>
/// <param name="id">Null for records that belong to no transaction.</param>
/// <param name="previousCommit">The LSN at which the previous transaction ended.</param>
internal sealed class CapturedTransaction(long? id, long timeMicros, long? previousCommit)
{
    private Dictionary<string, long>? counts;

    public object? Id { get; } = id;

    public EnvelopeTime Time { get; } = new(timeMicros);

    public string PreviousCommitJson { get; } = previousCommit is { } lsn ? $"\"{lsn}\"" : "null";

    public (string? Name, object? Lsn) Origin { get; set; }

    public long EventCount { get; private set; }

    /// <summary>Counts a record and returns its <c>transaction</c> field.</summary>
    public ConnectStruct CountEvent(string table, long lsn) => new(
        DebeziumSchemas.TransactionBlock,
        [$"{Id}:{lsn}", ++EventCount, ++CollectionsMarshal.GetValueRefOrAddDefault(counts ??= [], table, out _)]);

    public object?[] TableCounts()
    {
        var map = new ConnectMap();
        foreach (var (table, count) in counts ?? [])
        {
            map[table] = new ConnectStruct(DebeziumSchemas.TableCount, [table, count]);
        }

        return [.. JavaHashOrder.Apply(map).Select(static entry => entry.Value)];
    }
}
