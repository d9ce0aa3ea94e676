using System.Collections.ObjectModel;
using ActorBroker.Client;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.SchemaRegistry.Store;
using SchemaValidation = ActorBroker.Model.Configs.SchemaValidation;
using SubjectSource = ActorBroker.Model.Configs.SubjectSource;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The authorized operations that the HTTP routes and in-process users share.</summary>
internal readonly struct RegistryOperations(RegistryStore store, SubjectAccess access, CancellationToken cancellation)
{
    /// <summary>How long a look-up of a known schema waits for changes in progress.</summary>
    private const int KnownSchemaWaitMs = 2000;

    /// <summary>Returns a subject, followed by its namesakes in other contexts if it is unqualified.</summary>
    /// <remarks>The contexts of another cluster's schemas fall back only to each other, because the same id means something else.</remarks>
    public static IEnumerable<SubjectName> WithFallbacks(RegistryState state, SubjectName subject)
    {
        var isMirrored = IsMirrored(subject.Context);
        return subject.IsQualified && !isMirrored
            ? [subject]
            : state.MaxIds.Keys.Where(context => context != subject.Context)
                .Where(context => isMirrored ? SubjectSource.IsWithin(context, subject.Context) : !IsMirrored(context))
                .Order(StringComparer.Ordinal).Select(context => subject with { Context = context }).Prepend(subject);

        static bool IsMirrored(string context) => context.StartsWith(SubjectSource.MirrorContextPrefix, StringComparison.Ordinal);
    }

    /// <summary>Returns the versions that have an id in the context that the hint selects, starting with the hint's own.</summary>
    public static IEnumerable<StoredVersion> HoldersOf(RegistryState state, int id, SubjectName hint)
    {
        var subjects = WithFallbacks(state, hint.Context == SubjectName.AnyContext ? SubjectName.Parse(hint.Name) : hint);
        var own = subjects.Select(subject => state.WithId(id, subject.Context, subject.Full)).FirstOrDefault(Enumerable.Any) ?? [];
        var first = own.Concat(subjects.SelectMany(subject => state.WithId(id, subject.Context))).FirstOrDefault();
        return first is null ? [] : own.Concat(state.WithId(id, first.Name.Context));
    }

    /// <summary>Moves an unqualified hint such as <c>orders-value</c> to the context in which its topic validates that part.</summary>
    /// <remarks>The result stays unqualified, so that a look-up still falls back to the other contexts.</remarks>
    public SubjectName InContextOfTopic(SubjectName hint)
    {
        var dash = hint.Name.LastIndexOf('-');
        var settings = hint.IsQualified || dash <= 0 ? null : store.Context.Node.TopicOverridesOf(hint.Name[..dash]);
        if (settings?.ContainsKey(SchemaValidation.ContextSetting) != true)
        {
            return access.Locate(hint);
        }

        var rules = SchemaValidation.From(settings, ReadOnlyDictionary<string, string>.Empty);
        var naming = hint.Name[dash..] switch { "-key" => rules?.Key, "-value" => rules?.Value, _ => null };
        return access.Locate(naming is null ? hint : hint with { Context = SubjectName.Parse(rules!.SubjectPrefix).Context });
    }

    public async ValueTask<(RegistryState State, StoredVersion? Version)> FindByIdAsync(int id, SubjectName hint)
    {
        var state = store.Reader.State;
        var exact = access.Choose(state.WithId(id, hint.Context, hint.Name == "" ? null : hint.Full));
        if (exact is not null && !store.Reader.IsBehind)
        {
            return (state, exact);
        }

        // A match in another context does not count as known: the hint's own context may have just assigned the id.
        state = await RefreshAsync(isKnown: access.Choose(state.WithId(id, hint.Context)) is not null).ConfigureAwait(false);
        return (state, access.Choose(state.WithId(id, hint.Context, hint.Full)) ?? access.ChooseOrDeny(HoldersOf(state, id, hint)));
    }

    public async ValueTask<(RegistryState State, StoredVersion? Version)> FindByGuidAsync(Guid guid)
    {
        var state = store.Reader.State;
        var known = access.Choose(state.WithGuid(guid));
        if (known is not null && !store.Reader.IsBehind)
        {
            return (state, known);
        }

        state = await RefreshAsync(known is not null).ConfigureAwait(false);
        return (state, access.ChooseOrDeny(state.WithGuid(guid)));
    }

    public StoredVersion? FindVersion(RegistryState state, SubjectName subject, int number, bool deleted)
    {
        // Only a subject that does not exist falls back; otherwise a deleted version would resolve to another context's.
        var version = WithFallbacks(state, state.Unalias(subject)).Where(name => state.VersionsOf(name.Full, deleted: true).Any())
            .Select(name => state.Find(name.Full, number, deleted)).FirstOrDefault();
        if (version is null || !access.CanReadReferrer(state, version))
        {
            access.Resolve(state, subject, AclOperation.Describe);
        }

        return version;
    }

    /// <summary>Checks a submission's size and the permissions on its references, and parses it.</summary>
    public SchemaCandidate Parse(RegistryState state, SubjectName subject, SchemaSubmission request, bool normalize, bool allowDeleted)
    {
        RegistryGuards.RequireSize(request.Schema?.Length ?? 0, store.Context.Options.Registry.MaxSchemaBytes);
        if (request.References?.Length > StoredSchemaParser.MaxReferences)
        {
            throw RegistryRejection.Invalid($"it has more than {StoredSchemaParser.MaxReferences} references");
        }

        foreach (var reference in request.References?.Where(static reference => reference?.Subject is not null) ?? [])
        {
            var name = SubjectName.Parse(reference.Subject, subject.Context);
            if (state.Find(name.Full, reference.Version, reference.Version > 0) is not { } target || !access.CanReadReferrer(state, target))
            {
                access.Demand(AclOperation.Describe, name);
            }
        }

        return new SchemaCandidate(state, store.Parser, subject, request, normalize, allowDeleted);
    }

    public RegistryDecision<StoredVersion> Register(
        RegistryState state, SubjectName subject, SchemaSubmission request, bool normalize, bool force)
    {
        RegistryGuards.RequireValidName(subject, allowContext: false);
        var target = access.Resolve(state, subject, AclOperation.Write);
        var candidate = Parse(state, target, request, normalize, allowDeleted: false);

        // Both skip the compatibility check, like a change of the level.
        if (force || candidate.IsImport)
        {
            access.Demand(AclOperation.AlterConfigs, target);
        }

        return SchemaRegistration.Decide(candidate, force);
    }

    /// <summary>An id never changes its meaning, so a known schema is served even while the topic is unavailable.</summary>
    private async Task<RegistryState> RefreshAsync(bool isKnown)
    {
        if (!isKnown)
        {
            return await store.Reader.CatchUpAsync(cancellation).ConfigureAwait(false);
        }

        if (!store.Reader.IsFailing)
        {
            await store.Reader.TryCatchUpAsync(KnownSchemaWaitMs, cancellation).ConfigureAwait(false);
        }

        return store.Reader.State;
    }
}
