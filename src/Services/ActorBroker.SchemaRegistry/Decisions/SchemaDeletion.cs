using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Decides soft and permanent deletions.</summary>
internal static class SchemaDeletion
{
    public static RegistryDecision<int[]> DeleteSubject(RegistryState state, SubjectName subject, bool permanent)
    {
        var all = state.VersionsOf(subject.Full, deleted: true).ToList();
        var live = all.FindAll(static version => !version.Deleted);
        var targets = (all, live, permanent) switch
        {
            ([], _, _) => throw RegistryRejection.NoSubject(subject),
            (_, [], false) => throw AlreadyDeleted(RegistryCode.SubjectSoftDeleted, $"Subject '{subject}'"),
            (_, not [], true) => throw NotDeleted(RegistryCode.SubjectNotSoftDeleted, $"Subject '{subject}'"),
            _ => permanent ? all : live,
        };
        RequireDeletable(state, subject, targets, permanent);
        return new(
            [.. targets.Select(static version => version.Version)],
            permanent ? Purge(state, subject, targets) : [RegistryRecord.OfDeletedSubject(subject, all[^1].Version)]);
    }

    /// <param name="number">The version's number, or -1 for the latest.</param>
    public static RegistryDecision<int> DeleteVersion(RegistryState state, SubjectName subject, int number, bool permanent)
    {
        var deleted = permanent || number != -1;
        var version = state.Find(subject.Full, number, deleted) ?? throw (state.VersionsOf(subject.Full, deleted).Any()
            ? RegistryRejection.NoVersion(number)
            : RegistryRejection.NoSubject(subject));
        if (version.Deleted != permanent)
        {
            var name = $"Subject '{subject}' Version {version.Version}";
            throw permanent ? NotDeleted(RegistryCode.VersionNotSoftDeleted, name) : AlreadyDeleted(RegistryCode.VersionSoftDeleted, name);
        }

        RequireDeletable(state, subject, [version], permanent);
        return new(version.Version, permanent ? Purge(state, subject, [version]) : [RegistryRecord.Of(version with { Deleted = true })]);
    }

    public static RegistryDecision<string> DeleteContext(RegistryState state, string context) => state.VersionsIn(new(context, "")).Any()
        ? throw new RegistryRejection(RegistryCode.ContextNotEmpty, $"Context '{context}' is not empty. Delete its subjects permanently.")
        : new(context, TombstonesOf(state, RegistryRecord.ContextKey, context));

    public static RegistryRecord[] TombstonesOf(RegistryState state, string keyType, string scope) =>
        [.. state.SettingOf(keyType, scope)?.Origin.Tombstones() ?? []];

    /// <summary>Returns the versions' tombstones, and a record for each id that no other version has.</summary>
    public static IEnumerable<RegistryRecord> Remove(RegistryState state, List<StoredVersion> targets) =>
        targets.SelectMany(static version => version.Origin.Tombstones()).Concat(
            from version in targets
            group version by (version.Name.Context, version.Id) into holders
            where holders.Count() == state.WithId(holders.Key.Id, holders.Key.Context).Count()
            select RegistryRecord.Of(new DeletedId(holders.Key.Context, holders.Key.Id, holders.First().Content.ComputeGuid())));

    public static void RequireUnreferenced(RegistryState state, List<StoredVersion> targets, bool permanent)
    {
        var ids = state.ReferrersOf(targets).Except(targets).Where(version => permanent || !version.Deleted)
            .Select(static version => version.Id).Distinct().Take(10).ToList();
        if (ids.Count > 0)
        {
            throw new RegistryRejection(
                RegistryCode.StillReferenced,
                $"One or more references exist to the schema. First delete the schemas with these ids: {string.Join(", ", ids)}.");
        }
    }

    private static void RequireDeletable(RegistryState state, SubjectName subject, List<StoredVersion> targets, bool permanent)
    {
        RegistryGuards.RequireWritable(state, subject);
        RequireUnreferenced(state, targets, permanent);
    }

    private static List<RegistryRecord> Purge(RegistryState state, SubjectName subject, List<StoredVersion> targets)
    {
        var records = Remove(state, targets).ToList();
        if (targets.Count == state.VersionsOf(subject.Full, deleted: true).Count())
        {
            records.AddRange(TombstonesOf(state, RegistryRecord.ConfigKey, subject.Full));
            records.AddRange(TombstonesOf(state, RegistryRecord.ModeKey, subject.Full));
        }

        return records;
    }

    private static RegistryRejection AlreadyDeleted(RegistryCode code, string name) =>
        new(code, $"{name} was soft deleted. Set permanent=true to delete permanently.");

    private static RegistryRejection NotDeleted(RegistryCode code, string name) =>
        new(code, $"{name} was not deleted first before being permanently deleted.");
}
