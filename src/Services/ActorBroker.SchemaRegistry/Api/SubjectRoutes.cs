using ActorBroker.Client;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The routes under <c>/subjects</c> and <c>/compatibility</c>.</summary>
internal static class SubjectRoutes
{
    private const string Subject = "/subjects/{subject}";
    private const string Version = Subject + "/versions/{version}";

    public static void AddTo(RegistryRouteTable table)
    {
        var body = typeof(SchemaSubmission);
        table.Read("GET /subjects?subjectPrefix,deleted,deletedOnly,offset,limit", "Lists subjects.", ListSubjectsAsync);
        table.Read($"POST {Subject}?normalize,deleted,format", "Finds the version that has a schema.", LookUpAsync, body);
        table.Write($"DELETE {Subject}?permanent", "Deletes a subject.", DeleteSubjectAsync, typeof(int[]));
        table.Read(
            $"GET {Subject}/metadata?key,value,deleted,format", "Finds the newest version with the properties.", FindByMetadataAsync);
        table.Read($"GET {Subject}/versions?deleted,deletedOnly,deletedAsNegative,offset,limit", "Lists versions.", ListVersionsAsync);
        table.Write($"POST {Subject}/versions?normalize,format,force", "Registers a schema.", RegisterAsync, typeof(RegistryEntry), body);
        table.Read($"GET {Version}?deleted,format,referenceFormat,findTags", "Returns a version.", GetVersionAsync);
        table.Read<string>(
            $"GET {Version}/schema?deleted,format", "Returns a version's text.",
            static async call => (await GetVersionAsync(call).ConfigureAwait(false)).Schema);
        table.Read($"GET {Version}/referencedby?deleted,offset,limit", "Lists the ids that refer to a version.", ListReferrersAsync);
        table.Write($"DELETE {Version}?permanent", "Deletes a version.", DeleteVersionAsync, typeof(int));
        table.Read($"POST /compatibility{Subject}/versions?normalize,verbose", "Checks a schema as registration does.", CheckAsync, body);
        table.Read($"POST /compatibility{Version}?normalize,verbose", "Checks a schema against one version.", CheckAsync, body);
    }

    private static async ValueTask<string[]> ListSubjectsAsync(RegistryCall call)
    {
        var state = await call.ReadAllAsync().ConfigureAwait(false);
        var deletedOnly = call.Flag("deletedOnly");
        return call.Page(state.VersionsIn(call.SubjectPrefix).Where(version => deletedOnly || call.Includes(version))
            .DistinctBy(static version => version.Subject).Where(call.Access.CanRead).Select(static version => version.Subject)
            .Where(subject => !deletedOnly || !state.VersionsOf(subject, deleted: false).Any()));
    }

    private static async ValueTask<int[]> ListVersionsAsync(RegistryCall call)
    {
        var (state, subject) = await call.ReadSubjectAsync().ConfigureAwait(false);
        var (deletedOnly, asNegative) = (call.Flag("deletedOnly"), call.Flag("deletedAsNegative"));
        var versions = state.VersionsOf(subject.Full, call.Flag("deleted") || deletedOnly || asNegative);
        return versions.Any()
            ? call.Page(versions.Where(version => version.Deleted || !deletedOnly)
                .Select(version => version.Deleted && asNegative ? -version.Version : version.Version))
            : throw RegistryRejection.NoSubject(subject);
    }

    private static async ValueTask<RegistryEntry> LookUpAsync(RegistryCall call)
    {
        var (state, subject) = await call.ReadSubjectAsync().ConfigureAwait(false);
        var request = await call.ReadBodyAsync<SchemaSubmission>(RegistryCode.InvalidSchema).ConfigureAwait(false);
        subject = RegistryOperations.WithFallbacks(state, subject).FirstOrDefault(name => state.VersionsOf(name.Full, true).Any(), subject);
        RequireSubject(call, state, subject);
        return await call.ComputeAsync(() =>
        {
            var candidate = call.Operations.Parse(state, subject, request, call.Flag("normalize"), allowDeleted: true);
            return call.EntryOf(state, candidate.FindInSubject(call.Flag("deleted")).FirstOrDefault() ?? throw NoSchema(subject));
        }).ConfigureAwait(false);
    }

    private static async ValueTask<RegistryEntry> FindByMetadataAsync(RegistryCall call)
    {
        var (state, subject) = await call.ReadSubjectAsync().ConfigureAwait(false);
        RequireSubject(call, state, subject);
        var wanted = call.Values("key").Zip(call.Values("value")).ToList();
        var found = state.VersionsOf(subject.Full, call.Flag("deleted"))
            .LastOrDefault(version => wanted.TrueForAll(property => version.Content.Metadata?.Find(property.First!) == property.Second));
        return await call.EntryOfAsync(state, found ?? throw NoSchema(subject)).ConfigureAwait(false);
    }

    private static async ValueTask<RegistryEntry> GetVersionAsync(RegistryCall call)
    {
        var state = await call.CatchUpAsync().ConfigureAwait(false);
        if (!call.Access.CanRead(call.Subject))
        {
            await call.Access.DemandAnyAsync(state, call.Request.Cancellation).ConfigureAwait(false);
        }

        return await call.EntryOfAsync(state, VersionOf(call, state, call.Flag("deleted"))).ConfigureAwait(false);
    }

    private static async ValueTask<int[]> ListReferrersAsync(RegistryCall call)
    {
        var (state, _) = await call.ReadSubjectAsync().ConfigureAwait(false);
        var target = VersionOf(call, state, call.Version > 0 || call.Flag("deleted"));
        return call.Page(state.ReferrersOf(target).Where(call.Includes).Select(static version => version.Id).Distinct().Order());
    }

    private static async Task RegisterAsync(RegistryCall call)
    {
        call.Access.Demand(AclOperation.Write, call.Subject);
        var request = await call.ReadBodyAsync<SchemaSubmission>(RegistryCode.InvalidSchema).ConfigureAwait(false);
        await call.WriteAsync(
            state => call.Operations.Register(state, call.Subject, request, call.Flag("normalize"), call.Flag("force")),
            (state, added) => RegistryApiJson.Serialize(
                call.EntryOf(state, state.Find(added.Subject, added.Version, deleted: false)!) with { Subject = null }))
                    .ConfigureAwait(false);
    }

    private static Task DeleteSubjectAsync(RegistryCall call) => call.WriteAsync(state =>
        SchemaDeletion.DeleteSubject(state, call.Access.Resolve(state, call.Subject, AclOperation.Delete), call.Flag("permanent")));

    private static Task DeleteVersionAsync(RegistryCall call) => call.WriteAsync(state => SchemaDeletion.DeleteVersion(
        state, call.Access.Resolve(state, call.Subject, AclOperation.Delete), call.Version, call.Flag("permanent")));

    private static async ValueTask<CompatibilityVerdict> CheckAsync(RegistryCall call)
    {
        var (state, subject) = await call.ReadSubjectAsync().ConfigureAwait(false);
        var request = await call.ReadBodyAsync<SchemaSubmission>(RegistryCode.InvalidSchema).ConfigureAwait(false);
        var only = call.RouteValue("version") is null
            ? null
            : state.Find(subject.Full, call.Version, deleted: false)
                ?? (call.Version == -1 ? null : throw RegistryRejection.NoVersion(call.Version));
        var verbose = call.Flag("verbose");
        var messages = await call.ComputeAsync(Check).ConfigureAwait(false);
        return new(messages is [], verbose ? messages : null);

        List<string> Check()
        {
            SchemaCandidate candidate;
            try
            {
                candidate = call.Operations.Parse(state, subject, request, call.Flag("normalize"), allowDeleted: false);
                candidate.ValidateAsNew();
            }
            catch (RegistryRejection invalid) when (verbose && invalid.Code == RegistryCode.InvalidSchema)
            {
                return [invalid.Message];
            }

            return CompatibilityCheck.Run(candidate, only);
        }
    }

    private static StoredVersion VersionOf(RegistryCall call, RegistryState state, bool deleted)
    {
        if (call.Operations.FindVersion(state, call.Subject, call.Version, deleted) is { } version)
        {
            return version;
        }

        RequireSubject(call, state, state.Unalias(call.Subject));
        throw RegistryRejection.NoVersion(call.Version);
    }

    private static void RequireSubject(RegistryCall call, RegistryState state, SubjectName subject)
    {
        if (!state.VersionsOf(subject.Full, call.Flag("deleted")).Any())
        {
            throw RegistryRejection.NoSubject(subject);
        }
    }

    private static RegistryRejection NoSchema(SubjectName subject) =>
        new(RegistryCode.SchemaNotFound, $"Schema not found in subject '{subject}'.");
}
