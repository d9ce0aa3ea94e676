using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Backups;
using ActorBroker.Client.Serdes;

namespace ActorBroker.Cli.Registry;

/// <summary>A version of a subject, as read from a registry.</summary>
internal sealed record FetchedVersion(string Subject, int Version, SchemaDto Schema, bool IsDeleted)
{
    public (string Subject, int Version) Key => (Subject, Version);

    /// <summary>Gets the id with its context, because each context has separate ids.</summary>
    public (string Context, int? Id) QualifiedId => (SchemaDto.ContextOf(Subject), Schema.Id);

    public override string ToString() => $"version {Version} of {Subject}";
}

/// <summary>All versions and configuration of a registry, read with routes that every implementation has.</summary>
internal sealed class RegistryContents
{
    /// <summary>Gets the versions, including soft-deleted ones: records may still carry their ids.</summary>
    public ConcurrentDictionary<(string Subject, int Version), FetchedVersion> Versions { get; } = [];

    /// <summary>Gets the configuration of the registry, its contexts and its subjects, by request path.</summary>
    public ConcurrentDictionary<string, JsonObject> Configs { get; } = [];

    public IEnumerable<string> Contexts => Versions.Keys.Select(static key => SchemaDto.ContextOf(key.Subject)).Append("").Distinct();

    /// <param name="scope">A subject, a context's prefix, or an empty string for the default context.</param>
    public static string PathOf(string route, string scope) => RegistryHttpClient.PathOf(route, scope.Length == 0 ? null : scope);

    public static async Task<RegistryContents> ReadAsync(
        SchemaRegistryClient registry, string phase, TransferProgress progress, CancellationToken cancellation)
    {
        var contents = new RegistryContents();
        var subjects = await registry.ListSubjectsAsync(includeDeleted: true, cancellation);
        await progress.RunAsync((phase, subjects.Count, "subjects"), subjects, ReadSubjectAsync, cancellation);
        await Parallel.ForEachAsync(contents.Contexts, cancellation, ReadConfigAsync);
        return contents;

        async ValueTask ReadSubjectAsync(string subject, CancellationToken token)
        {
            (await ReadVersionsAsync(registry, subject, includeDeleted: true, token)).ForEach(one => contents.Versions[one.Key] = one);
            await ReadConfigAsync(subject, token);
            progress.Advance(1);
        }

        async ValueTask ReadConfigAsync(string scope, CancellationToken token)
        {
            if (await registry.Http.FindAsync<JsonObject>(PathOf("config", scope), token) is { } config)
            {
                contents.Configs[PathOf("config", scope)] = config;
            }
        }
    }

    public static async Task<List<FetchedVersion>> ReadVersionsAsync(
        SchemaRegistryClient registry, string subject, bool includeDeleted, CancellationToken cancellation)
    {
        var (path, query) = ($"{SchemaRegistryClient.PathOf(subject)}/versions", includeDeleted ? "?deleted=true" : "");
        var numbers = await registry.Http.GetAsync<int[]>(path + query, cancellation);
        HashSet<int> live = [.. includeDeleted ? await registry.Http.FindAsync<int[]>(path, cancellation) ?? [] : numbers];
        var versions = new List<FetchedVersion>();
        foreach (var number in numbers)
        {
            var schema = await registry.Http.GetAsync<SchemaDto>($"{path}/{number}{query}", cancellation);
            versions.Add(new FetchedVersion(subject, number, schema, !live.Contains(number)));
        }

        return versions;
    }
}
