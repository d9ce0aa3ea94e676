using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>A registered schema with the text of all its references. It is parsed on first use.</summary>
internal sealed class LinkedSchema(SchemaType type, SchemaSource source)
{
    private const int MaxReferences = 1_000;

    public SchemaType Type => type;

    public ParsedSchema Parsed => field ??= ParsedSchema.Parse(
        type switch { SchemaType.Avro => SchemaFormat.Avro, SchemaType.Protobuf => SchemaFormat.Protobuf, _ => SchemaFormat.Json }, source);

    /// <param name="subject">The subject in whose context the references are resolved; null for the default context.</param>
    public static async Task<LinkedSchema> LoadAsync(
        SchemaRegistryClient registry, SchemaDefinition schema, string? subject, CancellationToken cancellation)
    {
        var seen = new HashSet<string>();
        var references = new List<ReferencedSchema>();
        await VisitAsync(schema.References, subject).ConfigureAwait(false);
        return new LinkedSchema(schema.Type, new SchemaSource(schema.Text) { References = references });

        async Task VisitAsync(IEnumerable<SchemaReference> direct, string? referrer)
        {
            foreach (var reference in direct.Where(one => seen.Add(one.Name)))
            {
                if (seen.Count > MaxReferences)
                {
                    throw new FormatException($"the schema has more than {MaxReferences} references");
                }

                var target = SchemaDto.Qualify(reference, referrer);
                var path = $"{SchemaRegistryClient.PathOf(target, reference.Version)}?deleted=true";
                var found = await registry.Http.GetAsync<SchemaDto>(path, cancellation).ConfigureAwait(false);
                await VisitAsync(found.References ?? [], target).ConfigureAwait(false);
                references.Add(new ReferencedSchema(reference.Name, found.Schema));
            }
        }
    }

    /// <summary>Rejects a schema with rules: skipping an encryption rule would store the data in plain text.</summary>
    public static Task<LinkedSchema> LoadForWritingAsync(
        SchemaRegistryClient registry, SchemaDefinition schema, string? subject, CancellationToken cancellation) => schema.HasWriteRules
        ? throw new FormatException("the schema has data contract rules, which only Confluent's serializers can run")
        : LoadAsync(registry, schema, subject, cancellation);

    public LinkedSchema Require(SchemaType expected) =>
        type == expected ? this : throw new FormatException($"the schema's type is {type}, not {expected}");

    /// <summary>Returns the indexes of the Protobuf message with a full or unambiguous simple name.</summary>
    public int[] FindMessage(string name)
    {
        var all = Flatten(((ProtobufSchema)Require(SchemaType.Protobuf).Parsed).Messages, []).ToList();
        return all.Find(message => message.Name == name).Indexes
            ?? (all.FindAll(message => message.Name.EndsWith($".{name}", StringComparison.Ordinal)) is [var only] ? only.Indexes : null)
            ?? throw new FormatException($"the schema has no message {name}; it has {string.Join(", ", all.Select(one => one.Name))}");
    }

    private static IEnumerable<(string Name, int[] Indexes)> Flatten(IEnumerable<ProtobufType> messages, int[] parent) =>
        messages.SelectMany((message, i) => Flatten(message.Messages, [.. parent, i]).Prepend((message.FullName[1..], [.. parent, i])));
}
