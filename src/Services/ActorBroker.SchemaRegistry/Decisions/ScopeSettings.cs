using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Decides changes to the config and mode of a subject or a context.</summary>
internal static class ScopeSettings
{
    /// <param name="removed">The JSON names of the fields that the request sets to null.</param>
    public static RegistryDecision<SubjectConfig> UpdateConfig(
        RegistryState state, SubjectName scope, SubjectConfig request, params IEnumerable<string> removed)
    {
        RegistryGuards.RequireValidName(scope, allowContext: true);
        RegistryGuards.RequireValid(request.DefaultMetadata, request.DefaultRuleSet);
        RegistryGuards.RequireValid(request.OverrideMetadata, request.OverrideRuleSet);
        if (request.Alias is { Length: > 0 } alias)
        {
            RegistryGuards.RequireValidName(SubjectName.Parse(alias), allowContext: false);
        }

        var given = request.Compatibility ?? request.CompatibilityLevel;
        var level = OneOf(given, SubjectConfig.Levels, RegistryCode.InvalidLevel, "compatibility level");
        var policy = OneOf(request.CompatibilityPolicy, ["STRICT", "LENIENT"], RegistryCode.InvalidLevel, "compatibility policy");
        RegistryGuards.RequireWritable(state, scope);
        var change = request with
        {
            CompatibilityLevel = level,
            CompatibilityPolicy = policy,
            DefaultMetadata = SchemaMetadata.Merge(request.DefaultMetadata),
            OverrideMetadata = SchemaMetadata.Merge(request.OverrideMetadata),
            DefaultRuleSet = SchemaRuleSet.Merge(request.DefaultRuleSet),
            OverrideRuleSet = SchemaRuleSet.Merge(request.OverrideRuleSet),
        };
        var kept = removed.Aggregate(state.OwnConfigOf(scope), static (config, name) => config?.Without(name));
        return new(change with { Compatibility = level, CompatibilityLevel = null }, RegistryRecord.Of(scope, change.Over(kept)));
    }

    /// <summary>Returns a scope's own config with the effective level, or null. The default context always has a config.</summary>
    public static SubjectConfig? FindConfig(RegistryState state, SubjectName scope) => scope.Full == ""
        ? state.ConfigOf(scope)
        : state.OwnConfigOf(scope)?.Over(new(CompatibilityLevel: state.ConfigOf(scope).CompatibilityLevel));

    public static string? FindMode(RegistryState state, SubjectName scope) => scope.Full == ""
        ? state.ModeOf(scope)
        : state.OwnModeOf(scope);

    public static RegistryDecision<SubjectConfig> DeleteConfig(RegistryState state, SubjectName scope)
    {
        var old = FindConfig(state, scope) ?? throw RegistryRejection.NoSubject(scope);
        RegistryGuards.RequireWritable(state, scope);
        return new(old, SchemaDeletion.TombstonesOf(state, RegistryRecord.ConfigKey, scope.Full));
    }

    public static RegistryDecision<SubjectMode> UpdateMode(RegistryState state, SubjectName scope, SubjectMode request, bool force)
    {
        RegistryGuards.RequireValidName(scope, allowContext: true);
        var mode = new SubjectMode(OneOf(request.Mode ?? "", SubjectMode.Names, RegistryCode.InvalidMode, "mode"));
        List<StoredVersion> purged = mode.Mode == SubjectMode.Import && !force && state.ModeOf(scope) != SubjectMode.Import
            ? [.. (scope.Name == "" ? state.BySubject : state.VersionsIn(scope)).Where(version => scope.Covers(version.Name))]
            : [];
        if (purged.Exists(static version => !version.Deleted))
        {
            throw new RegistryRejection(
                RegistryCode.NotPermitted, "Cannot import since found existing subjects. Use force=true to keep them.");
        }

        SchemaDeletion.RequireUnreferenced(state, purged, permanent: true);
        return new(mode, [.. SchemaDeletion.Remove(state, purged), RegistryRecord.Of(scope, mode)]);
    }

    /// <summary>Removes a scope's own mode, if it has one.</summary>
    public static RegistryDecision<SubjectMode> ClearMode(RegistryState state, SubjectName scope) =>
        new(new(), SchemaDeletion.TombstonesOf(state, RegistryRecord.ModeKey, scope.Full));

    /// <param name="recursive">Whether to also delete the modes of a context's subjects.</param>
    public static RegistryDecision<SubjectMode> DeleteMode(RegistryState state, SubjectName scope, bool recursive)
    {
        List<RegistryRecord> records = recursive
            ? [.. state.Settings.Where(one => one.Key.KeyType == RegistryRecord.ModeKey && scope.Covers(SubjectName.Parse(one.Key.Scope)))
                .Select(static one => one.Value.Origin).OrderBy(static origin => origin.Offset)
                .SelectMany(static origin => origin.Tombstones())]
            : [.. SchemaDeletion.TombstonesOf(state, RegistryRecord.ModeKey, scope.Full)];
        var old = FindMode(state, scope) ?? (records is [] ? throw RegistryRejection.NoSubject(scope) : state.ModeOf(scope));
        return new(new(old), records);
    }

    private static string? OneOf(string? value, string[] valid, RegistryCode code, string noun) =>
        value is null || valid.Contains(value.ToUpperInvariant())
            ? value?.ToUpperInvariant()
            : throw new RegistryRejection(code, $"Invalid {noun}. Valid values are {string.Join(", ", valid)}.");
}
