using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>A registry over HTTP.</summary>
/// <param name="connect">Returns the client for each operation.</param>
internal sealed class RemoteSchemaStore(Func<CancellationToken, ValueTask<SchemaRegistryClient>> connect) : ISchemaStore
{
    private const int MaxReferences = 1_000;

    public RemoteSchemaStore(SchemaRegistryClient client)
        : this(_ => new(client))
    {
    }

    /// <summary>Gets whether a schema that records name may have mistakes that do not prevent display.</summary>
    public bool IsLenient { get; init; }

    public async Task<RegistrySchema?> FindAsync(SchemaPointer pointer, string subject, bool loadedOnly, CancellationToken cancellation)
    {
        if (loadedOnly)
        {
            return null;
        }

        // Confluent's registry finds an id only under the given subject, which other naming strategies do not have.
        var (client, context) = (await connect(cancellation).ConfigureAwait(false), SchemaDto.ContextOf(subject));
        var path = pointer.Guid is { } guid ? $"schemas/guids/{guid}" : FormattableString.Invariant($"schemas/ids/{pointer.Id}");
        var scope = context == "" ? "" : $"?subject={Uri.EscapeDataString(context)}";
        var found = await client.Http.FindAsync<SchemaDto>($"{path}?subject={Uri.EscapeDataString(subject)}", cancellation)
            .ConfigureAwait(false)
            ?? await client.Http.FindAsync<SchemaDto>(path + scope, cancellation).ConfigureAwait(false);
        if (found is null)
        {
            return null;
        }

        // Older registries return a schema without its subject and version.
        var uses = found.Version is null && pointer.Guid is null
            ? await GetOptionalAsync<SchemaDto[]>(client, $"{path}/versions{scope}", cancellation).ConfigureAwait(false) ?? []
            : [found];
        var use = uses.MaxBy(one => one.Subject == subject);
        var registered = new RegisteredSchema(use?.Subject ?? subject, use?.Version ?? 0, found.Id ?? pointer.Id, found.ToDefinition());
        return await LinkAsync(client, registered, IsLenient, cancellation).ConfigureAwait(false);
    }

    public Task<RegistrySchema> GetVersionAsync(string subject, int version, CancellationToken cancellation) =>
        CallAsync(client => client.GetVersionAsync(subject, version, cancellation), cancellation);

    public Task<RegistrySchema> SubmitAsync(
        string subject, SchemaDefinition schema, bool register, bool normalize, CancellationToken cancellation) => CallAsync(
        client => register
            ? client.RegisterAsync(subject, schema, normalize, cancellation)
            : client.LookupAsync(subject, schema, normalize, cancellation),
        cancellation);

    public async Task<bool> InheritsWriteRulesAsync(string subject, CancellationToken cancellation)
    {
        var client = await connect(cancellation).ConfigureAwait(false);
        var configPath = $"{RegistryHttpClient.PathOf("config", subject)}?defaultToGlobal=true";
        var latestPath = SchemaRegistryClient.PathOf(subject, -1);
        var config = await GetOptionalAsync<SchemaDto>(client, configPath, cancellation).ConfigureAwait(false);
        var latest = await GetOptionalAsync<SchemaDto>(client, latestPath, cancellation).ConfigureAwait(false);
        return SchemaDto.HasWriteRules(config?.DefaultRuleSet, latest?.RuleSet, config?.OverrideRuleSet);
    }

    /// <summary>Returns null if the registry does not have the resource or the route, or denies access to it.</summary>
    private static async Task<T?> GetOptionalAsync<T>(SchemaRegistryClient client, string path, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return await client.Http.GetAsync<T>(path, cancellation).ConfigureAwait(false);
        }
        catch (SchemaRegistryException error) when (!error.IsRetriable)
        {
            return null;
        }
    }

    private static async Task<RegistrySchema> LinkAsync(
        SchemaRegistryClient client, RegisteredSchema found, bool isLenient, CancellationToken cancellation)
    {
        var (seen, references, schema) = (new HashSet<string>(), new List<ReferencedSchema>(), found.Schema);
        await VisitAsync(schema.References, found.Subject).ConfigureAwait(false);
        var source = new SchemaSource(schema.Text) { References = references, Lenient = isLenient };
        return new(found.Id, found.Subject, found.Version, schema.Format, () => ParsedSchema.Parse(schema.Format, source))
        {
            HasWriteRules = schema.HasWriteRules,
        };

        async Task VisitAsync(IEnumerable<SchemaReference> direct, string referrer)
        {
            foreach (var reference in direct.Where(one => seen.Add(one.Name)))
            {
                if (seen.Count > MaxReferences)
                {
                    throw new FormatException($"the schema has more than {MaxReferences} references");
                }

                try
                {
                    var subject = SchemaDto.Qualify(reference, referrer);
                    var path = $"{SchemaRegistryClient.PathOf(subject, reference.Version)}?deleted=true";
                    var target = await client.Http.GetAsync<SchemaDto>(path, cancellation).ConfigureAwait(false);
                    await VisitAsync(target.References ?? [], subject).ConfigureAwait(false);
                    references.Add(new ReferencedSchema(reference.Name, target.Schema));
                }
                catch (SchemaRegistryException error) when (isLenient && error.IsNotFound)
                {
                    // The fields of a missing import are shown by number.
                }
            }
        }
    }

    private async Task<RegistrySchema> CallAsync(Func<SchemaRegistryClient, Task<RegisteredSchema>> call, CancellationToken cancellation)
    {
        var client = await connect(cancellation).ConfigureAwait(false);
        return await LinkAsync(client, await call(client).ConfigureAwait(false), isLenient: false, cancellation).ConfigureAwait(false);
    }
}
