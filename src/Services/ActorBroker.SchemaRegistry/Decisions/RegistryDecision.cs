using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>A response, which may be sent once its records are committed.</summary>
internal sealed record RegistryDecision<T>(T Result, params IReadOnlyList<RegistryRecord> Records);

/// <summary>A batch that is valid only as the immediate successor of the state from which it was decided.</summary>
/// <param name="Next">The state after the batch is committed.</param>
internal sealed record RegistryBatch(LogTerm Term, long Offset, IReadOnlyList<RegistryRecord> Records, RegistryState Next)
{
    private const int RescueBytes = 512 * 1024;

    /// <summary>Adds the records that keep a decision's effect the same after compaction.</summary>
    public static RegistryBatch Of(RegistryState state, IReadOnlyList<RegistryRecord> decided, long nowMs)
    {
        var empty = new RegistryBatch(state.Term, state.Position, [], state);
        var batch = empty.Then(decided, nowMs);
        if (RemoveShadowed(state, batch.Next) is [_, ..] removals)
        {
            batch = empty.Then([.. removals, .. decided], nowMs);
        }

        var next = batch.Next;
        var marks = from max in next.MaxIds.OrderBy(static max => max.Key, StringComparer.Ordinal)
                    where !next.WithId(max.Value, max.Key).Any()
                    where next.SettingOf(RegistryRecord.NoopKey, max.Key)?.Value as int? != max.Value
                    select RegistryRecord.OfMaxId(max.Key, max.Value);
        return batch.Then(marks, nowMs);
    }

    /// <summary>Returns up to one batch of the entries that retention has removed from the topic since this node read them.</summary>
    public static List<RegistryRecord> FindExpired(RegistryState state)
    {
        var settings = state.Settings.Where(setting => setting.Value.Origin.Offset < state.LogStartOffset)
            .OrderBy(static setting => setting.Value.Origin.Offset)
            .Select(static setting => (setting.Key.KeyType, setting.Value.Value) switch
            {
                (RegistryRecord.ConfigKey, SubjectConfig config) => RegistryRecord.Of(SubjectName.Parse(setting.Key.Scope), config),
                (RegistryRecord.ModeKey, string mode) => RegistryRecord.Of(SubjectName.Parse(setting.Key.Scope), new SubjectMode(mode)),
                (RegistryRecord.NoopKey, int id) => RegistryRecord.OfMaxId(setting.Key.Scope, id),
                (RegistryRecord.NoopKey, string position) =>
                    RegistryRecord.OfImport(SubjectName.Parse(setting.Key.Scope).Context, position),
                (_, DeletedId deleted) => RegistryRecord.Of(deleted),
                _ => RegistryRecord.OfContext(setting.Key.Scope),
            });
        var versions = state.BySubject.Where(version => version.Origin.Offset < state.LogStartOffset).Select(RegistryRecord.Of);
        var bytes = 0L;
        return [.. settings.Concat(versions).TakeWhile((record, index) => (bytes += record.Value!.Length) < RescueBytes || index == 0)];
    }

    /// <summary>Applies the committed batch to a node's state, unless the node has already read past it.</summary>
    public RegistryState Advance(RegistryState state) => state.Term == Term && state.Position == Offset ? Next : state;

    /// <summary>Returns tombstones for the shadowed records whose subject or id changes.</summary>
    private static List<RegistryRecord> RemoveShadowed(RegistryState state, RegistryState next)
    {
        var records = new List<RegistryRecord>();
        foreach (var (key, (subject, version, id)) in state.Shadowed)
        {
            if (!state.VersionsOf(subject, deleted: true).SequenceEqual(next.VersionsOf(subject, deleted: true))
                || !state.WithId(id).SequenceEqual(next.WithId(id)))
            {
                records.Add(new(key, null));
                if (state.Find(subject, version, deleted: true) is { } valid)
                {
                    // The tombstone also matches the valid record of the same version.
                    records.AddRange(valid.Origin.Tombstones());
                    records.AddRange(next.Find(subject, version, deleted: true) is null ? [] : [RegistryRecord.Of(valid)]);
                }
            }
        }

        return records;
    }

    private RegistryBatch Then(IEnumerable<RegistryRecord> more, long nowMs)
    {
        var placed = more.Select((record, index) => record with { Offset = Next.Position + index, TimestampMs = nowMs }).ToList();
        var builder = new RegistryStateBuilder(Next);
        placed.ForEach(builder.Apply);
        return this with { Records = [.. Records, .. placed], Next = builder.Build(Next.Position + placed.Count) };
    }
}
