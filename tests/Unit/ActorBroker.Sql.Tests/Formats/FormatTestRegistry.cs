using System.Net;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Tests;

/// <summary>A registry in memory with backward compatibility.</summary>
internal sealed class FormatTestRegistry : ISchemaStore
{
    public List<RegistrySchema> Schemas { get; } = [];

    public SchemaRegistryException? Failure { get; set; }

    public static implicit operator RecordCodec(FormatTestRegistry registry) => new(registry, caches: false);

    public RegistrySchema Add(string subject, ParsedSchema schema)
    {
        if (Latest(subject) is { } latest && schema.CheckCanRead(latest.Parsed, lenient: false) is [var violation, ..])
        {
            throw new SchemaRegistryException($"The schema is incompatible. {violation.Description}")
                { StatusCode = HttpStatusCode.Conflict };
        }

        Schemas.Add(new(Schemas.Count + 1, subject, 0, schema.Format, () => schema));
        return Schemas[^1];
    }

    public Task<RegistrySchema> SubmitAsync(
        string subject, SchemaDefinition schema, bool register, bool normalize, CancellationToken cancellation) =>
        Respond(Latest(subject) is { } latest && latest.Parsed.Canonicalize(false) == schema.Text
            ? latest
            : Add(subject, ParsedSchema.Parse(schema.Format, new(schema.Text))));

    public async Task<RegistrySchema> GetVersionAsync(string subject, int version, CancellationToken cancellation) =>
        await Respond(Latest(subject)) ?? throw new SchemaRegistryException("Not found.") { StatusCode = HttpStatusCode.NotFound };

    public Task<RegistrySchema?> FindAsync(SchemaPointer pointer, string subject, bool loadedOnly, CancellationToken cancellation) =>
        Respond(Schemas.ElementAtOrDefault(pointer.Id - 1));

    public Task<bool> InheritsWriteRulesAsync(string subject, CancellationToken cancellation) =>
        Respond(Latest(subject) is { HasWriteRules: true });

    private RegistrySchema? Latest(string subject) => Schemas.FindLast(one => one.Subject == subject);

    private Task<T> Respond<T>(T schema) => Failure is not null ? throw Failure : Task.FromResult(schema);
}
