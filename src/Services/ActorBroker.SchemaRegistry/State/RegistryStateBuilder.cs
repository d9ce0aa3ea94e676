using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>Applies records to a state. An invalid record is skipped and counted.</summary>
internal sealed class RegistryStateBuilder(RegistryState start)
{
    private const int MaxReported = 100;
    private const int VersionBytes = 1024;

    private readonly ImmutableSortedSet<StoredVersion>.Builder bySubject = start.BySubject.ToBuilder();
    private readonly ImmutableSortedSet<StoredVersion>.Builder byId = start.ById.ToBuilder();
    private readonly ImmutableSortedSet<StoredVersion>.Builder byGuid = start.ByGuid.ToBuilder();
    private readonly ImmutableSortedSet<StoredVersion>.Builder bySketch = start.BySketch.ToBuilder();
    private readonly ImmutableSortedSet<StoredVersion>.Builder referrers = start.Referrers.ToBuilder();
    private readonly ImmutableDictionary<(string, string), StoredSetting>.Builder settings = start.Settings.ToBuilder();
    private readonly ImmutableDictionary<string, int>.Builder maxIds = start.MaxIds.ToBuilder();
    private readonly ImmutableDictionary<RawKey, ShadowedRecord>.Builder shadowed = start.Shadowed.ToBuilder();

    /// <summary>A full load builds the hash-ordered indexes at its end: one sort is much cheaper than random inserts.</summary>
    private readonly bool isFullLoad = start.BySubject.IsEmpty;
    private long memoryBytes = start.MemoryBytes;
    private ImmutableList<(long, string)> skipped = start.Skipped;
    private int skippedCount = start.SkippedCount;
    private RedpandaSequence sequence = start.Sequence;

    private static RegistryRecordJson Json => RegistryRecordJson.Compact;

    public void Apply(RegistryRecord record)
    {
        // Karapace writes an empty value instead of a tombstone.
        record = record.Value is [] ? record with { Value = null } : record;
        try
        {
            shadowed.Remove(record.Key);
            var key = Read(record.Key.Bytes, Json.RegistryRecordKey, "key");
            var isLost = false;
            if (key.Seq is { } seq && record.Value is not null)
            {
                isLost = sequence.IsLost(seq, record.Offset);
                sequence = isLost ? sequence : new(seq, record.Offset, seq == record.Offset);
            }

            if (key.Keytype == RegistryRecord.SchemaKey && record.Value is not null)
            {
                ApplyVersion(ReadVersion(key, record), record, isLost);
            }
            else if (!isLost)
            {
                ApplyOther(key, record);
            }
        }
        catch (FormatException problem)
        {
            skipped = skippedCount++ < MaxReported ? skipped.Add((record.Offset, problem.Message)) : skipped;
        }

        sequence = sequence with { LastOffset = record.Offset };
    }

    public RegistryState Build(long position) => start with
    {
        Position = position,
        MemoryBytes = memoryBytes,
        BySubject = bySubject.ToImmutable(),
        ById = byId.ToImmutable(),
        ByGuid = isFullLoad ? start.ByGuid.Union(bySubject) : byGuid.ToImmutable(),
        BySketch = isFullLoad ? start.BySketch.Union(bySubject) : bySketch.ToImmutable(),
        Referrers = referrers.ToImmutable(),
        Settings = settings.ToImmutable(),
        MaxIds = maxIds.ToImmutable(),
        Shadowed = shadowed.ToImmutable(),
        Sequence = sequence,
        Skipped = skipped,
        SkippedCount = skippedCount,
    };

    private static T Read<T>(byte[]? json, JsonTypeInfo<T> type, string part = "value")
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new FormatException($"its {part} is null");
        }
        catch (JsonException problem)
        {
            throw new FormatException($"its {part} has invalid JSON at byte {problem.BytePositionInLine}", problem);
        }
    }

    private static T Required<T>(T? value, string field)
        where T : struct => value ?? throw new FormatException($"it has no valid {field}");

    private static bool HaveSameText(SchemaContent one, SchemaContent other)
    {
        try
        {
            return one.Text == other.Text || Canonicalize(one) == Canonicalize(other);
        }
        catch (FormatException)
        {
            return HaveSameSyntax(one, other);
        }

        static string Canonicalize(SchemaContent content) => ParsedSchema.Parse(content.Format, new(content.Text)).Canonicalize(true);
    }

    /// <summary>Ignores only layout and key order. References cannot be resolved yet, because their targets may come later.</summary>
    private static bool HaveSameSyntax(SchemaContent one, SchemaContent other)
    {
        if (one.Format == SchemaFormat.Protobuf)
        {
            ReadOnlySpan<char> left = one.Text, right = other.Text;
            while (!left.IsEmpty || !right.IsEmpty)
            {
                if (!SchemaSketch.NextToken(ref left).SequenceEqual(SchemaSketch.NextToken(ref right)))
                {
                    return false;
                }
            }

            return true;
        }

        try
        {
            return WorkBudget.Run("schema", budget => JsonNode.DeepEquals(
                SchemaJson.Parse(one.Text, JsonCommentHandling.Skip, budget),
                SchemaJson.Parse(other.Text, JsonCommentHandling.Skip, budget)));
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private StoredVersion ReadVersion(RegistryRecordKey key, RegistryRecord record)
    {
        var value = Read(record.Value, Json.SchemaRecordValue);
        var subject = SubjectName.Parse(key.Subject ?? throw new FormatException("it has no subject"));
        var id = Required(value.Id >= 0 ? value.Id : null, "id");

        // Producers may have used the id even if the rest of the record is invalid.
        RaiseMaxId(subject.Context, id);
        if (value.Schema is null || value.References?.Any(static one => one is not { Name: not null, Subject: not null }) == true)
        {
            throw new FormatException("it has no schema, or an incomplete reference");
        }

        var content = new SchemaContent(
            Required(SchemaContent.FormatOf(value.SchemaType), "schemaType"), value.Schema, value.References ?? [],
            SchemaMetadata.Merge(value.Metadata), SchemaRuleSet.Merge(value.RuleSet));
        var guid = value.Md5 is { Length: 16 } md5 ? new Guid(md5, bigEndian: true) : content.ComputeGuid();
        return new StoredVersion(subject, Required(key.Version > 0 ? key.Version : null, "version"), id, content, guid)
        {
            Deleted = value.Deleted == true, TimestampMs = record.TimestampMs, Origin = RecordOrigin.None.With(record),
        };
    }

    private void ApplyVersion(StoredVersion version, RegistryRecord record, bool isLost)
    {
        var holder = WithSameId(version).FirstOrDefault();
        if (WithSameId(version).FirstOrDefault(other => other.Content.Text == version.Content.Text) is { } equal)
        {
            version = version with { Content = version.Content with { Text = equal.Content.Text } };
        }

        if (isLost)
        {
            Shadow(version);
        }
        else if (holder is not null && !HaveSameText(holder.Content, version.Content))
        {
            Shadow(version);
            throw new FormatException($"id {version.Id} already belongs to a different schema");
        }
        else if (bySubject.TryGetValue(version, out var old))
        {
            Remove(old);
            Add(version with { Origin = old.Origin.With(record) });
        }
        else
        {
            Add(version);
        }
    }

    private void ApplyOther(RegistryRecordKey key, RegistryRecord record)
    {
        var subject = SubjectName.Parse(key.Subject ?? "");
        switch (key.Keytype)
        {
            case null:
                throw new FormatException("its key has no keytype");
            case RegistryRecord.SchemaKey:
                VersionsOf(subject.Full, Required(key.Version, "version")).ForEach(Remove);
                break;
            case RegistryRecord.DeleteSubjectKey when record.Value is not null:
                // Redpanda omits the version.
                var last = Read(record.Value, Json.SchemaRecordValue).Version ?? int.MaxValue;
                foreach (var version in VersionsOf(subject.Full, null).Where(version => version.Version <= last && !version.Deleted))
                {
                    Remove(version);
                    Add(version with { Deleted = true });
                }

                break;
            case RegistryRecord.ClearSubjectKey when record.Value is not null:
                IEnumerable<StoredVersion> scope = subject.Name == "" ? bySubject : VersionsOf(subject.Full, null);
                foreach (var version in scope.Where(version => version.Deleted && subject.Covers(version.Name)).ToList())
                {
                    Remove(version);
                    Shadow(version);
                }

                break;
            case RegistryRecord.ConfigKey:
                Set(subject.Full, () => Read(record.Value, Json.SubjectConfig) is var config
                    && SubjectConfig.Levels.Contains(config.CompatibilityLevel ?? "NONE") ? config : null);
                break;
            case RegistryRecord.ModeKey:
                Set(subject.Full, () => Read(record.Value, Json.SubjectMode).Mode is var mode
                    && SubjectMode.Names.Contains(mode) ? mode : null);
                break;
            case RegistryRecord.ContextKey:
                Set(key.Context ?? "", () => key.Context);
                break;
            case RegistryRecord.NoopKey when subject.Name == RegistryRecord.MaxIdSubject && record.Value is not null:
                var id = Required(Read(record.Value, Json.SchemaRecordValue).Id, "id");
                RaiseMaxId(subject.Context, id);
                Set(subject.Context, () => id);
                break;
            case RegistryRecord.NoopKey when subject.Full == RegistryRecord.ImportOf(subject.Context).Full:
                Set(subject.Full, () => Read(record.Value, Json.SchemaRecordValue).Schema);
                break;
            case RegistryRecord.NoopKey when subject.Name.StartsWith(RegistryRecord.DeletedIdPrefix, StringComparison.Ordinal):
                Set(subject.Full, () => Read(record.Value, Json.SchemaRecordValue) is { Id: { } deleted, Md5: { Length: 16 } hash }
                    ? new DeletedId(subject.Context, deleted, new Guid(hash, bigEndian: true))
                    : null);
                break;
        }

        void Set(string name, Func<object?> read)
        {
            var slot = (key.Keytype, name);
            if (record.Value is null)
            {
                settings.Remove(slot);
                return;
            }

            var origin = (settings.GetValueOrDefault(slot)?.Origin ?? RecordOrigin.None).With(record);
            settings[slot] = new(read() ?? throw new FormatException($"it is not a valid {key.Keytype} record"), origin);
        }
    }

    private List<StoredVersion> VersionsOf(string subject, int? number) =>
        [.. bySubject.Range(version => VersionIndex.Compare(version, subject, number))];

    private void RaiseMaxId(string context, int id) => maxIds[context] = Math.Max(id, maxIds.GetValueOrDefault(context));

    private void Shadow(StoredVersion version) =>
        version.Origin.Keys.ForEach(key => shadowed[key] = new(version.Subject, version.Version, version.Id));

    private IEnumerable<StoredVersion> WithSameId(StoredVersion version) =>
        version.Id > byId.Max?.Id ? [] : byId.Range(other => VersionIndex.Compare(other, version.Id, version.Name.Context, null));

    /// <summary>Returns the memory of a version that is not in the indexes. The versions of an id share their text.</summary>
    private long CountBytes(StoredVersion version)
    {
        var text = version.Content.Text;
        return VersionBytes + (WithSameId(version).Any(other => ReferenceEquals(other.Content.Text, text)) ? 0 : 2L * text.Length);
    }

    private void Add(StoredVersion version)
    {
        bySubject.Add(version);
        memoryBytes += CountBytes(version);
        byId.Add(version);
        if (!isFullLoad)
        {
            byGuid.Add(version);
            bySketch.Add(version);
        }

        if (version.Content.References.Length > 0)
        {
            referrers.Add(version);
        }
    }

    private void Remove(StoredVersion version)
    {
        bySubject.Remove(version);
        byId.Remove(version);
        memoryBytes -= CountBytes(version);
        byGuid.Remove(version);
        bySketch.Remove(version);
        referrers.Remove(version);
    }
}
