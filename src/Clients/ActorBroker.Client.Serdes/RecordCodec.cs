using ActorBroker.Schemas;
using SchemaValidation = ActorBroker.Model.Configs.SchemaValidation;
using SubjectSource = ActorBroker.Model.Configs.SubjectSource;

namespace ActorBroker.Client.Serdes;

/// <summary>
/// Finds the schema with which a key or value is read or written, in the context and under the subject in which the
/// broker validates it. This class is thread-safe.
/// </summary>
/// <remarks>Bad data throws <see cref="FormatException"/>, and a failed request throws <see cref="SchemaRegistryException"/>.</remarks>
internal sealed class RecordCodec
{
    private readonly ISchemaStore store;
    private readonly LookupCache<(TopicField Field, SchemaPointer Pointer), RegistrySchema?>? schemas;

    /// <param name="caches">Whether to keep the schemas that records name. Otherwise each call checks the permissions again.</param>
    public RecordCodec(ISchemaStore store, bool caches = true)
    {
        this.store = store;
        schemas = caches ? new(key => LoadAsync(key.Field, key.Pointer, loadedOnly: false, CancellationToken.None)) : null;
    }

    /// <summary>Gets the source of a topic's settings. Without it, subjects are named after topics and have no context.</summary>
    public Func<string, ValueTask<IReadOnlyDictionary<string, string>>>? SettingsOf { get; init; }

    /// <summary>Gets the clock for callers' timeouts and caches.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Rejects a schema with rules for writers: skipping an encryption rule would store the data in plain text.</summary>
    public static RegistrySchema RequireNoRules(RegistrySchema schema) => schema.HasWriteRules
        ? throw new FormatException($"schema {schema.Id} has data contract rules, which only Confluent's serializers can run")
        : schema;

    /// <summary>Returns the schema that records name, or null if the registry does not have it. A miss is not cached.</summary>
    /// <param name="loadedOnly">Whether to skip a schema that would need a request. Binary data can look like thousands of ids.</param>
    public ValueTask<RegistrySchema?> FindAsync(TopicField field, SchemaPointer pointer, bool loadedOnly, CancellationToken cancellation) =>
        schemas is null || (loadedOnly && !schemas.HasValue((field, pointer)))
            ? new(LoadAsync(field, pointer, loadedOnly, cancellation))
            : schemas.GetAsync((field, pointer), cancellation);

    /// <summary>Returns the schema that records name.</summary>
    public async ValueTask<RegistrySchema> GetAsync(TopicField field, SchemaPointer pointer, CancellationToken cancellation) =>
        await FindAsync(field, pointer, loadedOnly: false, cancellation).ConfigureAwait(false) ?? throw Unknown(pointer);

    /// <summary>Returns the chosen schema, after registering it if the choice calls for that.</summary>
    public async Task<RegistrySchema> ChooseAsync(TopicField field, SchemaChoice choice, CancellationToken cancellation)
    {
        if (choice.Id is { } id)
        {
            var pointer = new SchemaPointer(id, null);
            return await LoadAsync(field, pointer, loadedOnly: false, cancellation, choice.Subject).ConfigureAwait(false)
                ?? throw Unknown(pointer);
        }

        var subject = await SubjectAsync(field, choice).ConfigureAwait(false);
        return await (choice.Schema is { } schema
            ? store.SubmitAsync(subject, schema, choice.Registers, choice.Normalizes, cancellation)
            : store.GetVersionAsync(subject, choice.Version, cancellation)).ConfigureAwait(false);
    }

    /// <summary>Returns the chosen schema unless it has rules for writers. A rejected schema is not registered.</summary>
    public async Task<RegistrySchema> ChooseForWritingAsync(TopicField field, SchemaChoice choice, CancellationToken cancellation) =>
        await CheckForWritingAsync(field, choice, cancellation).ConfigureAwait(false)
        ?? RequireNoRules(await ChooseAsync(field, choice, cancellation).ConfigureAwait(false));

    /// <summary>Rejects a choice with rules for writers, and registers nothing. Returns null if the choice is to be registered.</summary>
    public async Task<RegistrySchema?> CheckForWritingAsync(TopicField field, SchemaChoice choice, CancellationToken cancellation)
    {
        if (choice is not { Id: null, Schema: not null, Registers: true })
        {
            return RequireNoRules(await ChooseAsync(field, choice, cancellation).ConfigureAwait(false));
        }

        var subject = await SubjectAsync(field, choice).ConfigureAwait(false);
        try
        {
            // The subject may have the schema in a version from before the rules.
            return await store.InheritsWriteRulesAsync(subject, cancellation).ConfigureAwait(false)
                ? await CheckForWritingAsync(field, choice with { Registers = false }, cancellation).ConfigureAwait(false)
                : null;
        }
        catch (SchemaRegistryException error) when (error.IsNotFound)
        {
            throw new FormatException($"subject {subject} has data contract rules, which only Confluent's serializers can run");
        }
    }

    /// <summary>Returns the subject of a choice, in the topic's context unless it names another.</summary>
    public async ValueTask<string> SubjectAsync(TopicField field, SchemaChoice choice)
    {
        var (prefix, required) = await ValidationOfAsync(field).ConfigureAwait(false);
        var strategy = choice.Strategy
            ?? (choice is { Schema: null, RecordName: null, Message: null } ? SubjectNameStrategy.Topic : required);

        // Parsing also rejects an unknown message before its schema is registered.
        var name = choice is { RecordName: null, Schema: { } schema }
            && (choice.Message is not null || (choice.Subject is null && strategy != SubjectNameStrategy.Topic))
            && ParsedSchema.Parse(schema.Format, new(schema.Text)) is var parsed
                ? parsed.RecordName(parsed.FindMessage(choice.Message))
                : choice.RecordName ?? choice.Message;
        return Qualify(prefix, choice.Subject ?? field.SubjectOf(strategy, name));
    }

    private static FormatException Unknown(SchemaPointer pointer) => new($"the registry has no schema with the {pointer}");

    private static string Qualify(string? prefix, string subject) => subject is [':', '.', ..] ? subject : prefix + subject;

    /// <summary>Ids are unique only within a context. Records from before the topic had validation may be from any.</summary>
    private async Task<RegistrySchema?> LoadAsync(
        TopicField field, SchemaPointer pointer, bool loadedOnly, CancellationToken cancellation, string? subject = null)
    {
        subject ??= field.Subject;
        var (prefix, _) = await ValidationOfAsync(field).ConfigureAwait(false);
        var validated = Qualify(prefix is "" ? ":.:" : prefix, subject);
        return await store.FindAsync(pointer, validated, loadedOnly, cancellation).ConfigureAwait(false)
            ?? (validated == subject ? null : await store.FindAsync(pointer, subject, loadedOnly, cancellation).ConfigureAwait(false));
    }

    /// <returns>The prefix of the context, which is null if the field is neither validated nor from another cluster.</returns>
    private async ValueTask<(string? Prefix, SubjectNameStrategy Strategy)> ValidationOfAsync(TopicField field)
    {
        if (SettingsOf is null || await SettingsOf(field.Topic).ConfigureAwait(false) is not { Count: > 0 } settings)
        {
            return default;
        }

        return SchemaValidation.From(settings, settings) is { } rules && (field.IsKey ? rules.Key : rules.Value) is { } naming
            ? (rules.SubjectPrefix, (SubjectNameStrategy)naming)
            : (SubjectSource.Of(settings) is { Context: not "" } source ? source.SubjectPrefix : null, default);
    }
}
