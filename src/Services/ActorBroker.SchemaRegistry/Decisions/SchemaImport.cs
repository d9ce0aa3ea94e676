using ActorBroker.Model.Configs;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Copies another cluster's registry into a context, with its ids, versions and GUIDs. Its contexts become nested ones.</summary>
/// <param name="source">The replay of the mirrored schemas topic.</param>
internal sealed class SchemaImport(RegistryState source, string context)
{
    private const int BatchBytes = 256 * 1024;

    private string Position => $"{source.Term.TopicId:N}:{source.Position}";

    public bool IsDone(RegistryState state) => source.Position == 0
        || state.SettingOf(RegistryRecord.NoopKey, RegistryRecord.ImportOf(context).Full)?.Value as string == Position;

    /// <summary>Returns the next batch. The last one stores the position, so that later local changes are not undone.</summary>
    public List<RegistryRecord> Next(RegistryState state)
    {
        var bytes = 0L;
        return IsDone(state)
            ? []
            : [.. Changes(state).Append(RegistryRecord.OfImport(context, Position))
                .TakeWhile((record, index) => (bytes += record.Value?.Length ?? 0) < BatchBytes || index == 0)];
    }

    private IEnumerable<RegistryRecord> Changes(RegistryState state)
    {
        foreach (var theirs in source.BySubject.Where(version => Includes(version.Name)))
        {
            var content = theirs.Content with { References = Array.ConvertAll(theirs.Content.References, Move) };
            var version = new StoredVersion(Move(theirs.Name), theirs.Version, theirs.Id, content, theirs.Guid)
            {
                Deleted = theirs.Deleted,
            };
            var known = state.Find(version.Subject, version.Version, deleted: true);

            // An id keeps its schema, even if the other registry was emptied and has reused it.
            if ((known?.Id, known?.Deleted) != (version.Id, version.Deleted)
                && (state.WithId(version.Id, version.Name.Context).FirstOrDefault() is not { } holder
                    || source.WithId(theirs.Id, theirs.Name.Context).Any(one => one.Content.Text == holder.Content.Text)))
            {
                yield return RegistryRecord.Of(version);
            }
        }

        // Mirrored records may still need a version that the source has deleted permanently.
        var kept = source.BySubject.Select(version => (Move(version.Name).Full, version.Version)).ToHashSet();
        foreach (var gone in state.BySubject.Where(version => !version.Deleted && SubjectSource.IsWithin(version.Name.Context, context)))
        {
            if (!kept.Contains((gone.Subject, gone.Version)))
            {
                yield return RegistryRecord.Of(gone with { Deleted = true });
            }
        }

        foreach (var (name, id) in source.MaxIds.Select(static max => (new SubjectName(max.Key, ""), max.Value)))
        {
            if (Includes(name) && id > state.MaxIds.GetValueOrDefault(Move(name).Context))
            {
                yield return RegistryRecord.OfMaxId(Move(name).Context, id);
            }
        }

        foreach (var record in ConfigChanges(state))
        {
            yield return record;
        }
    }

    /// <summary>Each context gets the config that is in effect at the source, so that this cluster's global one does not apply.</summary>
    private IEnumerable<RegistryRecord> ConfigChanges(RegistryState state)
    {
        var subjects = source.Settings.Keys.Where(static key => key.KeyType == RegistryRecord.ConfigKey)
            .Select(static key => SubjectName.Parse(key.Scope)).Where(static scope => scope.Name != "");
        foreach (var scope in source.Contexts.Select(static name => new SubjectName(name, "")).Concat(subjects).Where(Includes))
        {
            var config = scope.Name == "" ? source.ConfigOf(scope) : source.OwnConfigOf(scope)!;
            var record = RegistryRecord.Of(Move(scope), config with { Alias = config.Alias is { } alias ? Move(alias) : null });
            if (state.OwnConfigOf(Move(scope)) is not { } known
                || !RegistryRecord.Of(Move(scope), known).Value.AsSpan().SequenceEqual(record.Value))
            {
                yield return record;
            }
        }
    }

    /// <summary>Excludes what came from this context. Two clusters that mirror each other would otherwise nest it forever.</summary>
    /// <remarks>A context that only starts with this name belongs to a link of the source, which may have the same name.</remarks>
    private bool Includes(SubjectName name) =>
        name.Context != SubjectName.GlobalContext && !$"{name.Context[1..]}.".Contains($"{context}.", StringComparison.Ordinal);

    private SubjectName Move(SubjectName name) =>
        new(name.Context == SubjectName.DefaultContext ? context : context + name.Context, name.Name);

    private string Move(string subject) => SubjectName.Parse(subject) is { IsQualified: true } name ? Move(name).Full : subject;

    private VersionReference Move(VersionReference reference) => reference with { Subject = Move(reference.Subject) };
}
