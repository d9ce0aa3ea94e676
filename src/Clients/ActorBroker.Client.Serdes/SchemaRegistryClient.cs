using System.Text.Json.Serialization;

namespace ActorBroker.Client.Serdes;

/// <summary>
/// A client for ActorBroker's schema registry, or any other with Confluent's API. It is thread-safe, and every call
/// sends a request: only the serdes cache. A failed request throws <see cref="SchemaRegistryException"/>.
/// </summary>
public sealed class SchemaRegistryClient : IDisposable
{
    /// <summary>Creates a client with default options. It connects on first use.</summary>
    /// <param name="url">See <see cref="SchemaRegistryClientOptions.Url"/>.</param>
    /// <exception cref="ArgumentException">The URL is invalid.</exception>
    public SchemaRegistryClient(string url)
        : this(new SchemaRegistryClientOptions { Url = url })
    {
    }

    /// <summary>Creates a client. It connects on first use.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public SchemaRegistryClient(SchemaRegistryClientOptions options) => Http = new RegistryHttpClient(options);

    internal RegistryHttpClient Http { get; }

    /// <summary>Adds a schema to a subject as its next version, or returns the version that already has it.</summary>
    /// <param name="normalize">Whether to ignore differences that do not change the meaning, such as property order.</param>
    public async Task<RegisteredSchema> RegisterAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken cancellation = default)
    {
        var stored = await PostAsync<SchemaDto>($"{PathOf(subject)}/versions", schema, normalize, cancellation).ConfigureAwait(false);

        // Older registries return only the id.
        return stored is { Version: > 0, Schema.Length: > 0 }
            ? stored.ToRegistered(subject)
            : await LookupAsync(subject, schema, normalize, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the version of a subject that has the schema. Fails with status 404 if there is none.</summary>
    /// <param name="normalize">Whether the schema was registered with normalization.</param>
    public async Task<RegisteredSchema> LookupAsync(
        string subject, SchemaDefinition schema, bool normalize = false, CancellationToken cancellation = default) =>
        (await PostAsync<SchemaDto>(PathOf(subject), schema, normalize, cancellation).ConfigureAwait(false)).ToRegistered(subject);

    /// <summary>Checks whether a subject would accept a schema, without registering it.</summary>
    public async Task<CompatibilityResult> CheckCompatibilityAsync(
        string subject, SchemaDefinition schema, CancellationToken cancellation = default)
    {
        var path = $"compatibility/{PathOf(subject)}/versions?verbose=true";
        var verdict = await PostAsync<VerdictJson>(path, schema, normalize: false, cancellation).ConfigureAwait(false);
        return new CompatibilityResult(verdict.IsCompatible, verdict.Messages ?? []);
    }

    /// <summary>Returns the schema with an id.</summary>
    public async Task<SchemaDefinition> GetSchemaAsync(int id, CancellationToken cancellation = default) =>
        (await Http.GetAsync<SchemaDto>($"schemas/ids/{id}", cancellation).ConfigureAwait(false)).ToDefinition();

    /// <summary>Returns a version of a subject.</summary>
    public async Task<RegisteredSchema> GetVersionAsync(string subject, int version, CancellationToken cancellation = default) =>
        (await Http.GetAsync<SchemaDto>(PathOf(subject, version), cancellation).ConfigureAwait(false)).ToRegistered(subject);

    /// <summary>Returns the latest version of a subject.</summary>
    public Task<RegisteredSchema> GetLatestVersionAsync(string subject, CancellationToken cancellation = default) =>
        GetVersionAsync(subject, -1, cancellation);

    /// <summary>Returns the subjects, in order, without soft-deleted ones.</summary>
    public Task<IReadOnlyList<string>> ListSubjectsAsync(CancellationToken cancellation = default) =>
        ListSubjectsAsync(includeDeleted: false, cancellation);

    /// <summary>Returns the versions of a subject, in order, without soft-deleted ones.</summary>
    public Task<IReadOnlyList<int>> ListVersionsAsync(string subject, CancellationToken cancellation = default) =>
        Http.GetAsync<IReadOnlyList<int>>($"{PathOf(subject)}/versions", cancellation);

    /// <summary>Deletes all versions of a subject, and returns their numbers.</summary>
    /// <param name="permanent">
    /// False for a soft delete, after which records stay readable. True removes a subject that is already soft-deleted.
    /// </param>
    public Task<IReadOnlyList<int>> DeleteSubjectAsync(string subject, bool permanent = false, CancellationToken cancellation = default) =>
        Http.SendAsync<IReadOnlyList<int>>(HttpMethod.Delete, PathOf(subject) + (permanent ? "?permanent=true" : ""), null, cancellation);

    /// <summary>Deletes a version of a subject.</summary>
    /// <param name="permanent">
    /// False for a soft delete, after which records stay readable. True removes a version that is already soft-deleted.
    /// </param>
    public Task DeleteVersionAsync(string subject, int version, bool permanent = false, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(version); // A retry of "latest" could delete a second version.
        return Http.SendAsync<int>(HttpMethod.Delete, PathOf(subject, version) + (permanent ? "?permanent=true" : ""), null, cancellation);
    }

    /// <summary>Returns the compatibility level in effect for a subject, or the registry's default for null.</summary>
    public async Task<CompatibilityLevel> GetCompatibilityAsync(string? subject, CancellationToken cancellation = default)
    {
        var path = $"{RegistryHttpClient.PathOf("config", subject)}?defaultToGlobal=true";
        return (await Http.GetAsync<ConfigJson>(path, cancellation).ConfigureAwait(false)).CompatibilityLevel;
    }

    /// <summary>Sets the compatibility level of a subject, or the registry's default for null.</summary>
    public Task SetCompatibilityAsync(string? subject, CompatibilityLevel level, CancellationToken cancellation = default) =>
        Http.SendAsync<object>(HttpMethod.Put, RegistryHttpClient.PathOf("config", subject), new { Compatibility = level }, cancellation);

    /// <summary>Closes the client's connections.</summary>
    public void Dispose() => Http.Dispose();

    internal static string PathOf(string subject) =>
        RegistryHttpClient.PathOf("subjects", subject ?? throw new ArgumentNullException(nameof(subject)));

    internal static string PathOf(string subject, int version) => $"{PathOf(subject)}/versions/{(version == -1 ? "latest" : version)}";

    /// <summary>Some registries limit a response and others ignore the offset, so this reads until a page adds nothing.</summary>
    internal async Task<IReadOnlyList<string>> ListSubjectsAsync(bool includeDeleted, CancellationToken cancellation)
    {
        var subjects = new SortedSet<string>(StringComparer.Ordinal);
        for (var offset = -1; offset < subjects.Count;)
        {
            offset = subjects.Count;
            var path = $"subjects?offset={offset}{(includeDeleted ? "&deleted=true" : "")}";
            subjects.UnionWith(await Http.GetAsync<string[]>(path, cancellation).ConfigureAwait(false));
        }

        return [.. subjects];
    }

    private Task<T> PostAsync<T>(string path, SchemaDefinition schema, bool normalize, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(schema);
        return Http.SendAsync<T>(HttpMethod.Post, normalize ? $"{path}?normalize=true" : path, SchemaDto.From(schema), cancellation);
    }

    private sealed record VerdictJson([property: JsonPropertyName("is_compatible"), JsonRequired] bool IsCompatible, string[]? Messages);

    private sealed record ConfigJson([property: JsonRequired] CompatibilityLevel CompatibilityLevel);
}
