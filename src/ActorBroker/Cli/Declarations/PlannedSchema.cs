using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Cli.Declarations;

/// <summary>A version of a subject, declared or in the registry, with the versions that it refers to.</summary>
internal sealed class PlannedSchema(string subject, SchemaDto schema)
{
    public string Subject => subject;

    public SchemaDto Schema => schema;

    /// <summary>Gets or sets the version in the registry; null until the schema is registered.</summary>
    public int? Number { get; set; }

    /// <summary>Gets the target of each of the schema's references, in their order.</summary>
    public List<PlannedSchema> Targets { get; } = [];

    /// <summary>Returns the request body, with the registry's version numbers. All targets must be registered.</summary>
    public SchemaDto ToRequest() => schema with
    {
        References = [.. (schema.References ?? []).Zip(Targets, static (one, target) => one with { Version = target.Number!.Value })],
    };

    /// <exception cref="FormatException">The schema is invalid.</exception>
    public ParsedSchema Parse()
    {
        var (references, seen) = (new List<ReferencedSchema>(), new HashSet<(string, PlannedSchema)>());
        Visit(this, 0);
        return ParsedSchema.Parse((SchemaFormat)schema.SchemaType, new SchemaSource(schema.Schema) { References = references });

        void Visit(PlannedSchema referrer, int depth)
        {
            foreach (var (reference, target) in (referrer.Schema.References ?? []).Zip(referrer.Targets))
            {
                if (seen.Add((reference.Name, target)))
                {
                    Visit(target, depth < DeclaredSchemaPlanner.MaxDepth ? depth + 1 : throw new FormatException("its references are too deep"));
                    references.Add(new(reference.Name, target.Schema.Schema));
                }
            }
        }
    }

    /// <summary>Returns why this schema cannot follow an earlier version at a compatibility level.</summary>
    public IEnumerable<string> CheckAgainst(PlannedSchema earlier, string level, bool lenient)
    {
        if (earlier.Schema.SchemaType != schema.SchemaType)
        {
            return ["The format differs."];
        }

        var (newer, older) = (Parse(), earlier.Parse());
        IEnumerable<SchemaViolation> violations =
        [
            .. level.StartsWith("FORWARD", StringComparison.Ordinal) ? [] : newer.CheckCanRead(older, lenient),
            .. level.StartsWith("BACKWARD", StringComparison.Ordinal) ? [] : older.CheckCanRead(newer, lenient),
        ];
        return violations.Select(static violation => $"{violation.Description} {violation.Remedy}");
    }
}
