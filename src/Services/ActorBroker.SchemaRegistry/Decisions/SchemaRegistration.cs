using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Decides a schema's id and version.</summary>
internal static class SchemaRegistration
{
    /// <param name="force">Whether to skip the compatibility check, and to let an import give a deleted id to another schema.</param>
    public static RegistryDecision<StoredVersion> Decide(SchemaCandidate candidate, bool force)
    {
        var (state, subject, request) = (candidate.State, candidate.Subject, candidate.Request);
        RegistryGuards.RequireValidName(subject, allowContext: false);
        if (candidate.IsImport)
        {
            return Import(candidate, request.Id!.Value, force);
        }

        var matches = candidate.FindInSubject(deleted: false).Where(version => request.Version is null or 0
            || version.Version == (request.Version == -1 ? candidate.Versions[^1].Version : request.Version));
        if (matches.FirstOrDefault(version => request.Id is not > 0 || version.Id == request.Id) is { } existing)
        {
            return new(existing);
        }

        if (request.Id > 0 && matches.FirstOrDefault() is { } other)
        {
            throw new RegistryRejection(RegistryCode.IdMismatch, $"The schema is already registered with id {other.Id}, not {request.Id}.");
        }

        RegistryGuards.RequireWritable(state, subject);
        if (request.Id > 0 || state.ModeOf(subject) == SubjectMode.Import)
        {
            throw NotPermitted(request.Id > 0
                ? $"Subject '{subject}' is not in import mode. Omit the id, or set the mode to IMPORT."
                : $"Subject '{subject}' is in import mode. Send an id, or set the mode to READWRITE.");
        }

        candidate.ValidateAsNew();
        if (!force && CompatibilityCheck.Run(candidate) is [_, ..] messages)
        {
            throw new RegistryRejection(
                RegistryCode.Incompatible,
                $"Schema being registered is incompatible with an earlier schema for subject \"{subject}\", "
                + $"details: [{string.Join(", ", messages)}]");
        }

        return Add(candidate);
    }

    private static RegistryDecision<StoredVersion> Add(SchemaCandidate candidate)
    {
        var (state, subject, content, number) = (candidate.State, candidate.Subject, candidate.Merged, NextVersion(candidate));
        var requested = candidate.Request.Version ?? 0;
        if (requested is not (0 or -1) && requested != number)
        {
            throw RegistryRejection.Invalid($"the next version of subject '{subject}' is {number}, not {requested}");
        }

        if (requested != 0 || content.Metadata?.Find(SchemaMetadata.VersionProperty) is not null)
        {
            content = content with { Metadata = SchemaMetadata.Merge(content.Metadata, SchemaMetadata.OfVersion(number)) };
        }

        var added = candidate.FindInContext(content) is { } same
            ? new StoredVersion(subject, number, same.Id, same.Content, same.Guid)
            : new StoredVersion(
                subject, number, After(state.MaxIds.GetValueOrDefault(subject.Context), "id"), content, content.ComputeGuid());
        var replaced = candidate.Versions.Where(version => version.Deleted && version.Id == added.Id && !state.ReferrersOf(version).Any());
        return new(added, [.. RecordsOf(state, added), .. replaced.SelectMany(static version => version.Origin.Tombstones())]);
    }

    private static RegistryDecision<StoredVersion> Import(SchemaCandidate candidate, int id, bool force)
    {
        var (state, subject, request, content) = (candidate.State, candidate.Subject, candidate.Request, candidate.Submitted);
        var holder = state.WithId(id, subject.Context).FirstOrDefault();
        if (holder is not null && !candidate.Has(holder, content))
        {
            throw NotPermitted($"Overwrite new schema with id {id} is not permitted: the id belongs to a different schema.");
        }

        var existing = candidate.Versions.FindLast(
            version => request.Version > 0 ? version.Version == request.Version : version.Id == id && !version.Deleted);
        if (existing is not null && existing.Id != id)
        {
            throw NotPermitted($"Version {existing.Version} of subject '{subject}' has id {existing.Id}. Delete it permanently first.");
        }

        if (existing is { Deleted: false })
        {
            return new(existing);
        }

        // Registries print Protobuf differently, and the GUID depends on the text.
        if (candidate.Parsed is ProtobufSchema { IsDescriptor: false } && request.Schema is { Length: > 0 })
        {
            content = content with { Text = request.Schema };
        }

        if (holder is null && !force && state.FindDeletedId(subject.Context, id) is { Hash: var hash }
            && hash != content.ComputeGuid() && hash != (content with { Text = request.Schema ?? "" }).ComputeGuid())
        {
            throw NotPermitted(
                $"Id {id} belonged to a different schema that was permanently deleted, and records may still carry it. "
                + "If no record and no running client uses it, repeat the import with force=true or --reuse-deleted-ids.");
        }

        if (Guid.TryParse(request.Guid, out var guid) && state.WithGuid(guid).FirstOrDefault() is { } owner
            && !candidate.Has(owner, content))
        {
            throw NotPermitted($"The GUID {guid} belongs to a different schema.");
        }

        var added = new StoredVersion(
            subject, request.Version > 0 ? request.Version.Value : NextVersion(candidate), id, holder?.Content ?? content,
            holder?.Guid ?? (guid == Guid.Empty ? content.ComputeGuid() : guid));
        return new(added, RecordsOf(state, added));
    }

    private static RegistryRecord[] RecordsOf(RegistryState state, StoredVersion added) =>
        added.Name.Context is not SubjectName.DefaultContext and var context && state.SettingOf(RegistryRecord.ContextKey, context) is null
            ? [RegistryRecord.OfContext(context), RegistryRecord.Of(added)]
            : [RegistryRecord.Of(added)];

    private static int NextVersion(SchemaCandidate candidate) => After(candidate.Versions.LastOrDefault()?.Version ?? 0, "version");

    private static int After(int highest, string noun) =>
        highest < int.MaxValue ? highest + 1 : throw NotPermitted($"The highest {noun}, {highest}, is taken. Use another context.");

    private static RegistryRejection NotPermitted(string message) => new(RegistryCode.NotPermitted, message);
}
