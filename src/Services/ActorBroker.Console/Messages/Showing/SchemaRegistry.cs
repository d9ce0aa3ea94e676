using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Http;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Asks a schema registry (the HTTP API of Confluent's, which others have as well) for schemas, and remembers them: what an id stands for never changes.</summary>
public sealed class SchemaRegistry : IDisposable, ISchemaLookup
{
    private const int MaxRemembered = 1_000;

    /// <summary>The largest answer, in bytes.</summary>
    private const int MaxAnswerBytes = 1024 * 1024;

    /// <summary>The most references fetched for one schema.</summary>
    private const int MaxImports = 50;

    /// <summary>After a failure the registry is not asked for this time: pages of records must not wait for each of them.</summary>
    private const int PauseMs = 10_000;

    private readonly ConcurrentDictionary<SchemaPointer, DisplaySchema?> known = new();
    private readonly HttpClient http;
    private long notBefore = long.MinValue;

    /// <param name="address">As <c>http://registry:8081</c>; may have a user and a password.</param>
    /// <param name="patience">How long an answer may take; null for two seconds.</param>
    public SchemaRegistry(Uri address, TimeSpan? patience = null)
    {
        http = new HttpClient { BaseAddress = new Uri(address.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/"), Timeout = patience ?? TimeSpan.FromSeconds(2), MaxResponseContentBufferSize = MaxAnswerBytes };
        if (address.UserInfo.Length > 0)
        {
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Uri.UnescapeDataString(address.UserInfo))));
        }
    }

    public void Dispose() => http.Dispose();

    async ValueTask<(int Id, ParsedSchema Schema)?> ISchemaLookup.FindVersionAsync(
        string subject, int version, CancellationToken cancellation)
    {
        var path = $"subjects/{Uri.EscapeDataString(subject)}/versions/{(version == -1 ? "latest" : version)}";
        return await LoadAsync(path, cancellation).ConfigureAwait(false) is var (id, format, source)
            ? (id, ParsedSchema.Parse(format, source))
            : null;
    }

    async ValueTask<DisplaySchema?> ISchemaLookup.FindAsync(
        SchemaPointer address, string subject, bool cachedOnly, CancellationToken cancellation)
    {
        if (known.TryGetValue(address, out var schema) || cachedOnly)
        {
            return schema;
        }

        var (kind, key) = address.Guid is { } guid ? ("guid", $"{guid}") : ("id", $"{address.Id}");
        if (await LoadAsync($"schemas/{kind}s/{key}", cancellation).ConfigureAwait(false) is var (_, format, source))
        {
            schema = DisplaySchema.Create(format, $"{kind} {key}", () => ParsedSchema.Parse(format, source with { Lenient = true }));
        }

        if (known.Count >= MaxRemembered)
        {
            known.Clear();
        }

        known[address] = schema;
        return schema;
    }

    /// <returns>Null when the registry does not have it.</returns>
    /// <exception cref="HttpRequestException">It gives no other answer.</exception>
    private async Task<SchemaAnswer?> GetAsync(string path, CancellationToken cancellation)
    {
        using var answer = await http.GetAsync(path, cancellation).ConfigureAwait(false);
        if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.UnprocessableContent)
        {
            return null;
        }

        answer.EnsureSuccessStatusCode();
        try
        {
            return JsonSerializer.Deserialize(await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false), RegistryJson.Default.SchemaAnswer);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<(int Id, SchemaFormat Format, SchemaSource Source)?> LoadAsync(string path, CancellationToken cancellation)
    {
        if (Environment.TickCount64 < Volatile.Read(ref notBefore))
        {
            throw Unavailable("a recent request failed.");
        }

        try
        {
            if (await GetAsync(path, cancellation).ConfigureAwait(false) is not { } answer
                || !Enum.TryParse<SchemaFormat>(answer.SchemaType ?? "AVRO", ignoreCase: true, out var format))
            {
                return null;
            }

            var references = new List<ReferencedSchema>();
            await AddReferencesAsync(answer, references, [], cancellation).ConfigureAwait(false);
            return (answer.Id, format, new SchemaSource(answer.Schema ?? "") { References = references });
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            Volatile.Write(ref notBefore, Environment.TickCount64 + PauseMs);
            throw Unavailable(error.Message);
        }

        static HttpProblem Unavailable(string reason) =>
            new(502, "REGISTRY_UNAVAILABLE", $"The external schema registry is unavailable: {reason}", "Check console.schema-registry.");
    }

    /// <summary>Adds each reference after those it depends on.</summary>
    private async Task AddReferencesAsync(
        SchemaAnswer answer, List<ReferencedSchema> references, HashSet<ExternalReference> seen, CancellationToken cancellation)
    {
        foreach (var reference in (answer.References ?? []).Where(one => one?.Subject is not null && seen.Count < MaxImports))
        {
            var path = $"subjects/{Uri.EscapeDataString(reference.Subject)}/versions/{reference.Version}";
            if (seen.Add(reference) && await GetAsync(path, cancellation).ConfigureAwait(false) is { Schema: { } text } target)
            {
                await AddReferencesAsync(target, references, seen, cancellation).ConfigureAwait(false);
                references.Add(new ReferencedSchema(reference.Name ?? reference.Subject, text));
            }
        }
    }
}

/// <summary>What the registry says of a schema.</summary>
/// <param name="SchemaType">Null for Avro.</param>
internal sealed record SchemaAnswer(
    string? Schema, string? SchemaType = null, IReadOnlyList<ExternalReference>? References = null, int Id = 0);

/// <summary>Another schema that one uses.</summary>
internal sealed record ExternalReference(string Subject, int Version, string? Name = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SchemaAnswer))]
internal sealed partial class RegistryJson : JsonSerializerContext;
