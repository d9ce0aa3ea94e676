using System.Collections.Immutable;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>An immutable snapshot of the registry: the result of replaying the topic up to <see cref="Position"/>.</summary>
internal sealed record RegistryState : ITopicState<RegistryState>
{
    public LogTerm Term { get; init; }

    /// <summary>Gets the offset of the next record.</summary>
    public long Position { get; init; }

    public long LogStartOffset { get; init; }

    public ImmutableSortedSet<StoredVersion> BySubject { get; init; } = VersionIndex.OrderedBy(static (_, _) => 0);

    public ImmutableSortedSet<StoredVersion> ById { get; init; } =
        VersionIndex.OrderedBy(static (a, b) => VersionIndex.Compare(a, b.Id, b.Name.Context, null));

    public ImmutableSortedSet<StoredVersion> ByGuid { get; init; } = VersionIndex.OrderedBy(static (a, b) => a.Guid.CompareTo(b.Guid));

    public ImmutableSortedSet<StoredVersion> BySketch { get; init; } =
        VersionIndex.OrderedBy(static (a, b) => a.Sketch.CompareTo(b.Sketch));

    /// <summary>Gets the versions that have references.</summary>
    public ImmutableSortedSet<StoredVersion> Referrers { get; init; } = VersionIndex.OrderedBy(static (_, _) => 0);

    public ImmutableDictionary<(string KeyType, string Scope), StoredSetting> Settings { get; init; } = [];

    /// <summary>Gets the highest id that this node has ever seen in each context, even in a topic that was deleted since.</summary>
    public ImmutableDictionary<string, int> MaxIds { get; init; } = [];

    public ImmutableDictionary<RawKey, ShadowedRecord> Shadowed { get; init; } = [];

    public RedpandaSequence Sequence { get; init; } = new(-1, -1, false);

    /// <summary>Gets an estimate of the memory of all versions.</summary>
    public long MemoryBytes { get; init; }

    public int SkippedCount { get; init; }

    /// <summary>Gets the first few invalid records.</summary>
    public ImmutableList<(long Offset, string Reason)> Skipped { get; init; } = [];

    /// <summary>Gets the contexts that have a record or a subject, in ascending order.</summary>
    public IEnumerable<string> Contexts => Settings.Keys.Where(static key => key.KeyType == RegistryRecord.ContextKey)
        .Select(static key => key.Scope).Concat(MaxIds.Keys.Where(context => VersionsIn(new(context, "")).Any()))
        .Append(SubjectName.DefaultContext).Distinct().Order(StringComparer.Ordinal);

    public RegistryState Restart(LogTerm term) => new() { Term = term, MaxIds = MaxIds };

    public RegistryState WithMaxId(string context, int id) =>
        id > MaxIds.GetValueOrDefault(context) ? this with { MaxIds = MaxIds.SetItem(context, id) } : this;

    /// <summary>Returns a subject's versions in ascending order.</summary>
    public IEnumerable<StoredVersion> VersionsOf(string subject, bool deleted) =>
        BySubject.Range(version => VersionIndex.Compare(version, subject, null)).Where(version => deleted || !version.Deleted);

    /// <summary>Returns all versions of the subjects with a prefix.</summary>
    public IEnumerable<StoredVersion> VersionsIn(SubjectName prefix)
    {
        var start = prefix.Context == SubjectName.AnyContext ? "" : prefix.Full;
        return BySubject.Range(version => string.CompareOrdinal(version.Subject, 0, start, 0, start.Length))
            .Where(version => prefix.IsPrefixOf(version.Name));
    }

    /// <param name="number">The version's number, or -1 for the latest.</param>
    public StoredVersion? Find(string subject, int number, bool deleted) => number == -1
        ? VersionsOf(subject, deleted).LastOrDefault()
        : BySubject.Range(version => VersionIndex.Compare(version, subject, number)).FirstOrDefault(version => deleted || !version.Deleted);

    public IEnumerable<StoredVersion> WithId(int id, string? context = null, string? subject = null) =>
        ById.RangeOfId(id, context, subject);

    public IEnumerable<StoredVersion> WithGuid(Guid guid, string? subject = null) =>
        ByGuid.Range(version => version.Guid != guid ? version.Guid.CompareTo(guid) : VersionIndex.Compare(version, subject, null));

    /// <summary>Returns the versions that refer directly to any of the targets.</summary>
    public IEnumerable<StoredVersion> ReferrersOf(params IEnumerable<StoredVersion> targets)
    {
        var wanted = targets.Select(static target => (target.Subject, target.Version)).ToHashSet();
        return Referrers.Where(version => version.Content.References.Any(one => wanted.Contains((version.SubjectOf(one), one.Version))));
    }

    public StoredSetting? SettingOf(string keyType, string scope) => Settings.GetValueOrDefault((keyType, scope));

    public DeletedId? FindDeletedId(string context, int id) =>
        SettingOf(RegistryRecord.NoopKey, DeletedId.SubjectOf(context, id).Full)?.Value as DeletedId;

    public SubjectConfig? OwnConfigOf(SubjectName scope) => SettingOf(RegistryRecord.ConfigKey, scope.Full)?.Value as SubjectConfig;

    public string? OwnModeOf(SubjectName scope) => SettingOf(RegistryRecord.ModeKey, scope.Full)?.Value as string;

    public SubjectConfig ConfigOf(SubjectName scope) =>
        ScopesOf(scope).Aggregate(new SubjectConfig(), (config, outer) => config.Over(OwnConfigOf(outer))).Over(SubjectConfig.Default)
            with { Alias = OwnConfigOf(scope)?.Alias };

    public string ModeOf(SubjectName scope)
    {
        var modes = ScopesOf(scope).Select(OwnModeOf).OfType<string>().ToList();
        return modes.Contains(SubjectMode.ReadOnlyOverride) ? SubjectMode.ReadOnlyOverride : modes.FirstOrDefault(SubjectMode.ReadWrite);
    }

    /// <summary>Follows a subject's alias, once.</summary>
    public SubjectName Unalias(SubjectName subject) => OwnConfigOf(subject)?.Alias is { Length: > 0 } alias
        ? SubjectName.Parse(alias, subject.IsQualified ? subject.Context : null)
        : subject;

    private static SubjectName[] ScopesOf(SubjectName scope) => [scope, scope with { Name = "" }, new(SubjectName.GlobalContext, "")];
}

/// <summary>Recognizes records that lost a write race in Redpanda, also after a mirror has shifted the offsets.</summary>
/// <param name="LastSeq">The <c>seq</c> of the last accepted record.</param>
/// <param name="LastOffset">The offset of the last record of any kind.</param>
/// <param name="IsAligned">Whether the last accepted <c>seq</c> was its record's offset.</param>
internal readonly record struct RedpandaSequence(long LastSeq, long LastOffset, bool IsAligned)
{
    public bool IsLost(long seq, long offset) => seq != offset && seq <= (IsAligned ? LastOffset : LastSeq);
}
