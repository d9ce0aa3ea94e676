using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>The body of a request to register, look up or check a schema.</summary>
/// <param name="Guid">The GUID to keep; used only in IMPORT mode.</param>
internal sealed record SchemaSubmission(
    string? Schema = null, string? SchemaType = null, VersionReference[]? References = null, SchemaMetadata? Metadata = null,
    SchemaRuleSet? RuleSet = null, int? Id = null, int? Version = null, string? Guid = null);

/// <summary>A submitted schema, parsed against one state. All work on it shares one budget.</summary>
internal sealed class SchemaCandidate
{
    /// <summary>The number of a subject's newest versions that are compared even if their sketch differs.</summary>
    private const int AlwaysCompared = 10;

    /// <summary>The number of other subjects' schemas that are parsed in search of another spelling.</summary>
    private const int MaxSpellings = 100;

    private readonly SchemaRequestBudget budget = new();
    private readonly int sketch;
    private readonly string digest;
    private string? normalizedDigest;

    /// <param name="allowDeleted">Whether references may name soft-deleted versions.</param>
    /// <exception cref="RegistryRejection">The submission is invalid.</exception>
    public SchemaCandidate(
        RegistryState state, StoredSchemaParser parser, SubjectName subject, SchemaSubmission request, bool normalize, bool allowDeleted)
    {
        (State, Parser, Subject, Request, Config) = (state, parser, subject, request, state.ConfigOf(subject));
        RegistryGuards.RequireValid(request.Metadata, request.RuleSet);
        Versions = [.. state.VersionsOf(subject.Full, deleted: true)];
        IsImport = state.ModeOf(subject) == SubjectMode.Import && request.Id >= 0;
        normalize = !IsImport && (normalize || Config.Normalize == true);

        var latest = Versions.FindLast(static version => !version.Deleted)?.Content;
        var format = SchemaContent.FormatOf(request.SchemaType)
            ?? throw RegistryRejection.Invalid("schemaType must be AVRO, JSON or PROTOBUF");
        var given = request switch
        {
            { Schema.Length: > 0 } => new SchemaContent(format, request.Schema, Resolve(allowDeleted || IsImport, normalize), null, null),
            { Schema: null } or { Metadata: not null } or { RuleSet: not null } when latest is not null => latest,
            _ => throw RegistryRejection.Invalid("it is empty. Send it as a string in the field \"schema\""),
        };
        Parsed = Run(() => ParsedSchema.Parse(given.Format, StoredSchemaParser.SourceOf(state, subject.Context, given)));
        Submitted = given with
        {
            Text = Run(() => Parsed.Canonicalize(normalize)),
            Metadata = SchemaMetadata.Merge(request.Metadata),
            RuleSet = SchemaRuleSet.Merge(request.RuleSet),
        };
        Merged = Submitted with
        {
            Metadata = SchemaMetadata.Merge(Config.DefaultMetadata, request.Metadata ?? latest?.Metadata, Config.OverrideMetadata),
            RuleSet = SchemaRuleSet.Merge(Config.DefaultRuleSet, request.RuleSet ?? latest?.RuleSet, Config.OverrideRuleSet),
        };
        sketch = SchemaSketch.Of(Submitted.Format, Submitted.Text);
        digest = StoredSchemaParser.DigestOf(Submitted.Text);
    }

    public RegistryState State { get; }

    public StoredSchemaParser Parser { get; }

    public SubjectName Subject { get; }

    public SchemaSubmission Request { get; }

    public SubjectConfig Config { get; }

    public bool IsImport { get; }

    /// <summary>Gets the subject's versions in ascending order, including soft-deleted ones.</summary>
    public List<StoredVersion> Versions { get; }

    public ParsedSchema Parsed { get; }

    /// <summary>Gets the canonical content, with only the request's own metadata and rules.</summary>
    public SchemaContent Submitted { get; }

    /// <summary>Gets the content with inherited and configured metadata and rules.</summary>
    public SchemaContent Merged { get; }

    public T Run<T>(Func<T> operation)
    {
        try
        {
            return budget.Run(operation);
        }
        catch (FormatException problem)
        {
            throw RegistryRejection.Invalid(problem.Message);
        }
    }

    public void ValidateAsNew()
    {
        if (Config.ValidateNewSchemas != false)
        {
            Run(() =>
            {
                Parsed.ValidateStrictly();
                return true;
            });
        }
    }

    /// <summary>Returns the subject's versions that have this schema, best match first.</summary>
    public IEnumerable<StoredVersion> FindInSubject(bool deleted)
    {
        // Metadata that names the next version asks for that version, even with an unchanged schema.
        var number = Submitted.Metadata?.Find(SchemaMetadata.VersionProperty);
        if (number == $"{Versions.LastOrDefault()?.Version + 1L}")
        {
            return [];
        }

        var versions = Enumerable.Reverse(Versions).Where(version => deleted || !version.Deleted)
            .Where((version, age) => age < AlwaysCompared || version.Sketch == sketch || IsInlined(version))
            .OrderBy(version => (version.Deleted, number != $"{version.Version}", version.Content.Text != Submitted.Text)).ToList();
        SchemaContent[] contracts = string.IsNullOrEmpty(Request.Schema) ? [Merged] : [Submitted, Merged];
        return contracts.Select(Parser.ContractOf).Distinct().SelectMany(
            contract => versions.Where(version => Parser.ContractOf(version.Content) == contract && IsEquivalent(version)));
    }

    /// <summary>Returns a version in the subject's context that has the content, and therefore the id to use.</summary>
    public StoredVersion? FindInContext(SchemaContent content)
    {
        var spellings = State.BySketch.Range(version => version.Sketch.CompareTo(sketch))
            .Where(version => version.Name.Context == Subject.Context).DistinctBy(static version => version.Id).Take(MaxSpellings);
        return FindInSubject(deleted: true).FirstOrDefault(version => version.Content.HasContractOf(content) && !IsInlined(version))
            ?? State.WithGuid(content.ComputeGuid()).Concat(spellings)
                .FirstOrDefault(version => version.Name.Context == Subject.Context && Has(version, content));
    }

    /// <summary>Returns whether a version has exactly the content, in any spelling.</summary>
    public bool Has(StoredVersion version, SchemaContent content) =>
        Parser.ContractOf(version.Content) == Parser.ContractOf(content) && version.Content.HasContractOf(content)
        && HasSameReferences(version) && HasSameText(version);

    private bool HasSameReferences(StoredVersion version) => version.Content.References.SequenceEqual(Submitted.References);

    private bool HasSameText(StoredVersion version) =>
        version.Content.Text == Submitted.Text || Parser.DigestOf(State, version, SchemaSpelling.Canonical) == digest;

    private bool IsInlined(StoredVersion version) =>
        Submitted is { Format: SchemaFormat.Avro, References: [] } && version.Content.References.Length > 0;

    /// <summary>Within a subject, the order of Avro properties is irrelevant, and Avro references may be inlined.</summary>
    /// <remarks>A Protobuf descriptor does not record how its source was written, so it matches every spelling.</remarks>
    private bool IsEquivalent(StoredVersion version) => IsInlined(version)
        ? Parser.DigestOf(State, version, SchemaSpelling.Resolved) == digest
        : HasSameReferences(version) && (HasSameText(version) || (Parsed is AvroSchema or ProtobufSchema { IsDescriptor: true }
            && Parser.DigestOf(State, version, SchemaSpelling.Normalized)
                == (normalizedDigest ??= StoredSchemaParser.DigestOf(Run(() => Parsed.Canonicalize(true))))));

    private VersionReference[] Resolve(bool allowDeleted, bool normalize)
    {
        var resolved = (Request.References ?? []).Select(reference =>
        {
            if (reference is not { Name.Length: > 0, Subject.Length: > 0, Version: -1 or > 0 })
            {
                throw RegistryRejection.Invalid("each reference needs a name, a subject and a version");
            }

            var subject = SubjectName.Parse(reference.Subject, Subject.Context).Full;
            var target = State.Find(subject, reference.Version, allowDeleted && reference.Version > 0) ?? throw RegistryRejection.Invalid(
                $"version {reference.Version} of the referenced subject '{subject}' does not exist. Register it first");
            return reference with { Version = target.Version };
        });
        return [.. normalize
            ? resolved.Distinct().OrderBy(static one => one.Name, StringComparer.Ordinal)
                .ThenBy(static one => one.Subject, StringComparer.Ordinal).ThenBy(static one => one.Version)
            : resolved];
    }
}
