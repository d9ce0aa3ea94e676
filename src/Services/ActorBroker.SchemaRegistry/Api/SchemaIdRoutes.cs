using System.Globalization;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The routes that find schemas across subjects.</summary>
internal static class SchemaIdRoutes
{
    private const int MaxListed = 1000;

    public static void AddTo(RegistryRouteTable table)
    {
        var cache = new IdResponseCache();
        table.Read("GET /schemas?subjectPrefix,deleted,latestOnly,aliases,ruleType,offset,limit", "Lists schemas.", ListAsync);
        table.Read(
            "GET /schemas/ids/{id}?subject,format,referenceFormat,findTags,fetchMaxId", "Returns a schema by id.", GetByIdAsync,
            cached: call => cache.Find(call, IdOf(call)));
        table.Read<string>(
            "GET /schemas/ids/{id}/schema?subject,format", "Returns a schema's text.",
            static async call => (await GetByIdAsync(call).ConfigureAwait(false)).Schema);
        table.Read(
            "GET /schemas/ids/{id}/subjects?subject,deleted,offset,limit", "Lists the subjects that have an id.",
            static call => ListHoldersAsync(call, static version => version.Subject));
        table.Read(
            "GET /schemas/ids/{id}/versions?subject,deleted,offset,limit", "Lists the versions that have an id.",
            static call => ListHoldersAsync(call, static version => new SubjectAndVersion(version.Subject, version.Version)));
        table.Read("GET /schemas/guids/{guid}?format", "Returns a schema by GUID.", GetByGuidAsync);
        table.Read("GET /schemas/guids/{guid}/ids", "Lists a GUID's ids in all contexts.", ListIdsAsync);
    }

    private static async ValueTask<RegistryEntry[]> ListAsync(RegistryCall call)
    {
        var (state, prefix) = (await call.ReadAllAsync().ConfigureAwait(false), call.SubjectPrefix);
        var aliases = (call.Flag("aliases") ? state.Settings : [])
            .Where(static one => one.Value.Value is SubjectConfig { Alias.Length: > 0 })
            .Select(static one => SubjectName.Parse(one.Key.Scope)).Where(prefix.IsPrefixOf).Where(call.Access.CanRead)
            .ToLookup(alias => state.Unalias(alias).Full, static alias => alias.Full);
        var versions = (aliases.Count == 0
            ? state.VersionsIn(prefix)
            : state.BySubject.Where(version => prefix.IsPrefixOf(version.Name) || aliases.Contains(version.Subject))).Where(call.Includes);
        if (call.Flag("latestOnly"))
        {
            versions = versions.GroupBy(static version => version.Subject, static (_, all) => all.Last());
        }

        if (call.Text("ruleType") is { Length: > 0 } type)
        {
            versions = versions.Where(version => version.Content.RuleSet?.AllRules().Any(rule => rule.Type == type) == true);
        }

        return Array.ConvertAll(
            call.Page(versions.Where(call.Access.CanRead), MaxListed),
            version => RegistryEntry.Of(version) with { Aliases = SchemaMetadata.SortedNames(aliases[version.Subject]) });
    }

    private static async ValueTask<RegistryEntry> GetByIdAsync(RegistryCall call)
    {
        var withMaxId = call.Flag("fetchMaxId");
        if (withMaxId)
        {
            await call.CatchUpAsync().ConfigureAwait(false);
        }

        var (state, version) = await call.Operations.FindByIdAsync(IdOf(call), call.SubjectHint).ConfigureAwait(false);
        var entry = await EntryOfAsync(call, state, version).ConfigureAwait(false);
        return withMaxId ? entry with { MaxId = state.MaxIds[version!.Name.Context] } : entry;
    }

    private static async ValueTask<RegistryEntry> GetByGuidAsync(RegistryCall call)
    {
        var (state, version) = await call.Operations.FindByGuidAsync(GuidOf(call)).ConfigureAwait(false);
        return await EntryOfAsync(call, state, version).ConfigureAwait(false);
    }

    private static async ValueTask<T[]> ListHoldersAsync<T>(RegistryCall call, Func<StoredVersion, T> select)
    {
        var state = await call.ReadAllAsync().ConfigureAwait(false);
        var holder = call.Access.ChooseOrDeny(RegistryOperations.HoldersOf(state, IdOf(call), call.SubjectHint)) ?? throw NotFound(call);
        return call.Page(state.WithId(holder.Id, holder.Name.Context).Where(call.Includes).Where(call.Access.CanRead).Select(select)
            .Distinct());
    }

    private static async ValueTask<ContextAndId[]> ListIdsAsync(RegistryCall call)
    {
        var versions = (await call.ReadAllAsync().ConfigureAwait(false)).WithGuid(GuidOf(call));
        return call.Access.ChooseOrDeny(versions) is null
            ? throw NotFound(call)
            : [.. versions.Where(call.Access.CanRead).Select(static version => new ContextAndId(version.Name.Context, version.Id))
                .Distinct().OrderBy(static one => one.Context, StringComparer.Ordinal).ThenBy(static one => one.Id)];
    }

    private static async ValueTask<RegistryEntry> EntryOfAsync(RegistryCall call, RegistryState state, StoredVersion? version)
    {
        if (version is null)
        {
            await call.Access.DemandAnyAsync(state, call.Request.Cancellation).ConfigureAwait(false);
            throw NotFound(call);
        }

        return await call.EntryOfAsync(state, version).ConfigureAwait(false) with { Id = null };
    }

    private static int IdOf(RegistryCall call) => int.TryParse(call.RouteValue("id"), CultureInfo.InvariantCulture, out var id) ? id : -1;

    private static Guid GuidOf(RegistryCall call) => Guid.TryParse(call.RouteValue("guid"), out var guid) ? guid : Guid.Empty;

    private static RegistryRejection NotFound(RegistryCall call) =>
        new(RegistryCode.SchemaNotFound, $"Schema {call.RouteValue("id") ?? call.RouteValue("guid")} not found");
}
