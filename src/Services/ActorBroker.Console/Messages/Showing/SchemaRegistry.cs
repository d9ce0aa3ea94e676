using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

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

    /// <summary>So many files that one of Protobuf imports are asked for.</summary>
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
        var name = $"id {id}";
        try
        {
            return answer.SchemaType switch
            {
                null or "AVRO" => new RegisteredSchema(ValueFormats.Avro, name, AvroSchema.Parse(answer.Schema ?? "")),
                "PROTOBUF" => new RegisteredSchema(ValueFormats.Protobuf, name, null) { Protobuf = await ReadProtobufAsync(answer, cancellation).ConfigureAwait(false) },
                _ => null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private async Task<ProtobufSchema?> ReadProtobufAsync(SchemaAnswer answer, CancellationToken cancellation)
    {
        var imports = new Dictionary<SchemaReference, string>();
        var wanted = new Queue<SchemaReference>(answer.References ?? []);
        while (wanted.TryDequeue(out var next) && imports.Count < MaxImports)
        {
            if (!imports.ContainsKey(next) && await GetAsync($"subjects/{Uri.EscapeDataString(next.Subject)}/versions/{next.Version}", cancellation).ConfigureAwait(false) is { Schema: { } file } import)
            {
                imports[next] = file;
                foreach (var further in import.References ?? [])
                {
                    wanted.Enqueue(further);
                }
            }
        }

        try
        {
            return ProtobufSchema.Parse(answer.Schema ?? "", imports.Values);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

/// <summary>What the registry says of a schema.</summary>
/// <param name="SchemaType">Null for Avro.</param>
internal sealed record SchemaAnswer(string? Schema, string? SchemaType = null, IReadOnlyList<SchemaReference>? References = null);

/// <summary>Another schema that one uses.</summary>
internal sealed record SchemaReference(string Subject, int Version);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SchemaAnswer))]
internal sealed partial class RegistryJson : JsonSerializerContext;
