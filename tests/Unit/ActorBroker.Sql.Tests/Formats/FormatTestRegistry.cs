using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Tests;

/// <summary>A registry in memory with backward compatibility.</summary>
internal sealed class FormatTestRegistry : IConverterRegistry
{
    public List<(string Subject, ConverterSchema Schema)> Schemas { get; } = [];

    public Exception? Failure { get; set; }

    public ConverterSchema Add(string subject, ParsedSchema schema)
    {
        if (Latest(subject) is { } latest && schema.CheckCanRead(latest.Parsed, lenient: false) is [var violation, ..])
        {
            throw new ConnectDataException($"The schema is incompatible. {violation.Description}");
        }

        Schemas.Add((subject, new(Schemas.Count + 1, null, schema, false)));
        return Schemas[^1].Schema;
    }

    public Task<ConverterSchema> SubmitAsync(
        string subject, ParsedSchema schema, bool register, bool normalize, CancellationToken cancellation) =>
        Respond(Latest(subject)?.Parsed.Canonicalize(false) == schema.Canonicalize(false) ? Latest(subject) : Add(subject, schema));

    public Task<ConverterSchema> GetLatestAsync(string subject, CancellationToken cancellation) => Respond(Latest(subject));

    public Task<ConverterSchema> GetByIdAsync(int id, string subject, CancellationToken cancellation) =>
        Respond(Schemas.ElementAtOrDefault(id - 1).Schema);

    private ConverterSchema? Latest(string subject) => Schemas.FindLast(one => one.Subject == subject).Schema;

    private Task<ConverterSchema> Respond(ConverterSchema? schema) => Failure is not null
        ? throw Failure
        : Task.FromResult(schema ?? throw new ConnectDataException("Not found."));
}
