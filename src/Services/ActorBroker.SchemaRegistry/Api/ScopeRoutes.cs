using ActorBroker.Client;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The routes for configs, modes and contexts.</summary>
internal static class ScopeRoutes
{
    public static void AddTo(RegistryRouteTable table)
    {
        var (config, mode) = (typeof(SubjectConfig), typeof(SubjectMode));
        foreach (var (path, owner) in new[] { ("", "the context's"), ("/{subject}", "a subject's") })
        {
            table.Read($"GET /config{path}?defaultToGlobal", $"Returns {owner} config.", GetConfigAsync);
            table.Write($"PUT /config{path}", $"Changes {owner} config.", UpdateConfigAsync, config, config);
            table.Write($"DELETE /config{path}", $"Deletes {owner} config.", DeleteConfigAsync, config);
            table.Read($"GET /mode{path}?defaultToGlobal", $"Returns {owner} mode.", GetModeAsync);
            table.Write($"PUT /mode{path}?force", $"Sets {owner} mode.", UpdateModeAsync, mode, mode);
            table.Write($"DELETE /mode{path}?recursive", $"Deletes {owner} mode.", DeleteModeAsync, mode);
        }

        table.Read("GET /contexts?contextPrefix,offset,limit", "Lists contexts.", ListContextsAsync);
        table.Write("DELETE /contexts/{context}", "Deletes an empty context.", DeleteContextAsync, null);
    }

    private static async ValueTask<SubjectConfig> GetConfigAsync(RegistryCall call)
    {
        var state = await ReadScopeAsync(call).ConfigureAwait(false);
        return (Inherits(call) ? state.ConfigOf(call.Subject) : ScopeSettings.FindConfig(state, call.Subject))
            ?? throw new RegistryRejection(
            RegistryCode.ConfigNotFound, $"Subject '{call.Subject}' does not have subject-level compatibility configured.");
    }

    private static async ValueTask<SubjectMode> GetModeAsync(RegistryCall call)
    {
        var state = await ReadScopeAsync(call).ConfigureAwait(false);
        return new((Inherits(call) ? state.ModeOf(call.Subject) : ScopeSettings.FindMode(state, call.Subject))
            ?? throw new RegistryRejection(
            RegistryCode.ModeNotFound, $"Subject '{call.Subject}' does not have subject-level mode configured."));
    }

    private static async Task UpdateConfigAsync(RegistryCall call)
    {
        var scope = AlterableScope(call);
        var request = await call.ReadBodyAsync<SubjectConfig>(RegistryCode.InvalidLevel).ConfigureAwait(false);
        var removed = call.FindNullFields();
        await call.WriteAsync(state => ScopeSettings.UpdateConfig(state, scope, request, removed)).ConfigureAwait(false);
    }

    private static async Task UpdateModeAsync(RegistryCall call)
    {
        var scope = AlterableScope(call);
        var request = await call.ReadBodyAsync<SubjectMode>(RegistryCode.InvalidMode).ConfigureAwait(false);
        if (request.Mode?.ToUpperInvariant() == SubjectMode.Import)
        {
            // An import chooses ids, which all subjects of the context share.
            call.Access.Demand(AclOperation.AlterConfigs, scope with { Name = "" });
        }

        var isCleared = call.FindNullFields().Contains("mode");
        await call.WriteAsync(state => isCleared
            ? ScopeSettings.ClearMode(state, scope)
            : ScopeSettings.UpdateMode(state, scope, request, call.Flag("force"))).ConfigureAwait(false);
    }

    private static Task DeleteConfigAsync(RegistryCall call) =>
        call.WriteAsync(state => ScopeSettings.DeleteConfig(state, AlterableScope(call)));

    private static Task DeleteModeAsync(RegistryCall call) =>
        call.WriteAsync(state => ScopeSettings.DeleteMode(state, AlterableScope(call), call.Flag("recursive")));

    private static Task DeleteContextAsync(RegistryCall call) =>
        call.WriteAsync(state => SchemaDeletion.DeleteContext(state, AlterableScope(call).Context), static (_, _) => []);

    private static async ValueTask<string[]> ListContextsAsync(RegistryCall call)
    {
        var state = await call.ReadAllAsync().ConfigureAwait(false);
        return call.Page(state.Contexts.Where(context => context.StartsWith(call.Text("contextPrefix") ?? "", StringComparison.Ordinal)));
    }

    private static bool Inherits(RegistryCall call) => call.Flag("defaultToGlobal") || call.RouteValue("subject") is null;

    private static SubjectName AlterableScope(RegistryCall call)
    {
        call.Access.Demand(AclOperation.AlterConfigs, call.Subject);
        return call.Subject;
    }

    private static Task<RegistryState> ReadScopeAsync(RegistryCall call)
    {
        if (call.Subject.Name == "")
        {
            return call.ReadAllAsync();
        }

        call.Access.Demand(AclOperation.Describe, call.Subject);
        return call.CatchUpAsync();
    }
}
