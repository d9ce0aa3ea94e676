using System.Collections.Immutable;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>A version of a subject.</summary>
internal sealed record StoredVersion(SubjectName Name, int Version, int Id, SchemaContent Content, Guid Guid)
{
    public string Subject { get; init; } = Name.Full;

    public int Sketch { get; } = SchemaSketch.Of(Content.Format, Content.Text);

    public bool Deleted { get; init; }

    public long TimestampMs { get; init; }

    public RecordOrigin Origin { get; init; } = RecordOrigin.None;

    /// <summary>Returns the stored name of a reference's subject, which is relative to this version's context.</summary>
    public string SubjectOf(VersionReference reference) => SubjectName.Parse(reference.Subject, Name.Context).Full;
}

/// <summary>An id whose last version was permanently deleted. Records and client caches may still use it.</summary>
/// <param name="Hash">The <see cref="SchemaContent.ComputeGuid"/> of the schema that it had.</param>
internal sealed record DeletedId(string Context, int Id, Guid Hash)
{
    public static SubjectName SubjectOf(string context, int id) => new(context, $"{RegistryRecord.DeletedIdPrefix}{id}");
}

/// <summary>A config, a mode, a context, a context's highest id or a deleted id.</summary>
internal sealed record StoredSetting(object Value, RecordOrigin Origin);

/// <summary>The records of one entry. Compaction compares bytes, so each spelling of the key needs its own tombstone.</summary>
/// <param name="Offset">The offset of the latest record.</param>
internal sealed record RecordOrigin(long Offset, ImmutableList<RawKey> Keys)
{
    public static RecordOrigin None { get; } = new(-1, []);

    public RecordOrigin With(RegistryRecord record) => new(record.Offset, Keys.Contains(record.Key) ? Keys : Keys.Add(record.Key));

    public IEnumerable<RegistryRecord> Tombstones() => Keys.Select(static key => new RegistryRecord(key, null));
}

/// <summary>A schema record that other records invalidate. It would take effect if compaction removed those records.</summary>
internal sealed record ShadowedRecord(string Subject, int Version, int Id);
