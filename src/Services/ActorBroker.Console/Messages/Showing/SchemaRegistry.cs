using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>A schema that values name by its id.</summary>
/// <param name="Format">One of <see cref="ValueFormats"/>.</param>
/// <param name="Name">For people, as <c>id 17</c>.</param>
internal sealed record RegisteredSchema(string Format, string Name, AvroSchema? Avro)
{
    /// <summary>Null where the registry's file could not be read: fields are then shown by their numbers.</summary>
    public ProtobufSchema? Protobuf { get; init; }
}

/// <summary>Asks a schema registry (the HTTP API of Confluent's, which others have as well) for schemas, and remembers them: what an id stands for never changes.</summary>
public sealed class SchemaRegistry : IDisposable
{
    private const int MaxRemembered = 1_000;

    /// <summary>The largest answer, in bytes.</summary>
    private const int MaxAnswerBytes = 1024 * 1024;

    /// <summary>The most references fetched for one schema.</summary>
    private const int MaxImports = 50;

    /// <summary>After a failure the registry is not asked for this time: pages of records must not wait for each of them.</summary>
    private const int PauseMs = 10_000;

    private readonly ConcurrentDictionary<int, RegisteredSchema?> known = new();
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

    /// <returns>Null when the registry does not know it or does not answer, or the schema is of a type that is not read here.</returns>
    internal async ValueTask<RegisteredSchema?> FindAsync(int id, CancellationToken cancellation)
    {
        if (known.TryGetValue(id, out var schema) || Environment.TickCount64 < Volatile.Read(ref notBefore))
        {
            return schema;
        }

        try
        {
            schema = await GetAsync($"schemas/ids/{id}", cancellation).ConfigureAwait(false) is { } answer ? await ReadAsync(id, answer, cancellation).ConfigureAwait(false) : null;
        }
        catch (Exception problem) when (problem is HttpRequestException || (problem is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            Volatile.Write(ref notBefore, Environment.TickCount64 + PauseMs);
            return null;
        }

        if (known.Count >= MaxRemembered)
        {
            known.Clear();
        }

        known[id] = schema;
        return schema;
    }

    /// <returns>Null when the registry does not have it.</returns>
    /// <exception cref="HttpRequestException">It gives no other answer.</exception>
    private async Task<SchemaAnswer?> GetAsync(string path, CancellationToken cancellation)
    {
        using var answer = await http.GetAsync(path, cancellation).ConfigureAwait(false);
        if (answer.StatusCode == HttpStatusCode.NotFound)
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

    private async Task<RegisteredSchema?> ReadAsync(int id, SchemaAnswer answer, CancellationToken cancellation)
    {
        if (answer.SchemaType is not (null or "AVRO" or "PROTOBUF"))
        {
            return null;
        }

        var references = new List<ReferencedSchema>();
        await AddReferencesAsync(answer, references, [], cancellation).ConfigureAwait(false);
        var source = new SchemaSource(answer.Schema ?? "") { References = references, Lenient = true };
        var byNumbers = answer.SchemaType == "PROTOBUF" ? new RegisteredSchema(ValueFormats.Protobuf, $"id {id}", null) : null;
        try
        {
            return byNumbers is null
                ? new RegisteredSchema(ValueFormats.Avro, $"id {id}", AvroSchema.Parse(source))
                : byNumbers with { Protobuf = ProtobufSchema.Parse(source) };
        }
        catch (FormatException)
        {
            return byNumbers;
        }
    }

    /// <summary>Adds each reference after those it depends on.</summary>
    private async Task AddReferencesAsync(
        SchemaAnswer answer, List<ReferencedSchema> references, HashSet<SchemaReference> seen, CancellationToken cancellation)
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
internal sealed record SchemaAnswer(string? Schema, string? SchemaType = null, IReadOnlyList<SchemaReference>? References = null);

/// <summary>Another schema that one uses.</summary>
internal sealed record SchemaReference(string Subject, int Version, string? Name = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SchemaAnswer))]
internal sealed partial class RegistryJson : JsonSerializerContext;
