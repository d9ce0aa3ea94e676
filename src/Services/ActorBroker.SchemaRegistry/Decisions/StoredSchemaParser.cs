using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Parses stored schemas on demand, with a bounded cache. This class is thread-safe.</summary>
internal sealed class StoredSchemaParser
{
    public const int MaxReferences = 1000;

    private const int MaxReferenceDepth = 100;
    private const int MaxCachedCharacters = 8 * 1024 * 1024;
    private const int EntryOverheadCharacters = 512;

    private readonly ConcurrentDictionary<SchemaContent, ParsedSchema> parsed = new(ReferenceEqualityComparer.Instance);
    private readonly ConditionalWeakTable<SchemaContent, string?[]> spellings = [];
    private readonly ConditionalWeakTable<SchemaContent, string> contracts = [];
    private long cachedCharacters;

    /// <summary>Collects the transitive references, dependencies first.</summary>
    /// <exception cref="FormatException">A reference is missing or cyclic, or there are too many.</exception>
    public static SchemaSource SourceOf(RegistryState state, string context, SchemaContent content)
    {
        var found = new List<ReferencedSchema>();
        var isComplete = new Dictionary<(string Name, string Subject, int Version), bool>();
        Visit(context, content, 0);
        return new SchemaSource(content.Text) { References = [.. found.DistinctBy(static reference => reference.Name)] };

        void Visit(string within, SchemaContent referrer, int depth)
        {
            foreach (var (name, relative, version) in referrer.References)
            {
                var subject = SubjectName.Parse(relative, within).Full;
                if (isComplete.TryAdd((name, subject, version), false))
                {
                    if (depth >= MaxReferenceDepth || isComplete.Count > MaxReferences)
                    {
                        throw new FormatException($"it has more than {MaxReferences} references, or {MaxReferenceDepth} levels of them");
                    }

                    var target = state.Find(subject, version, deleted: true)
                        ?? throw new FormatException($"version {version} of the referenced subject '{subject}' does not exist");
                    Visit(target.Name.Context, target.Content, depth + 1);
                    found.Add(new(name, target.Content.Text));
                    isComplete[(name, subject, version)] = true;
                }
                else if (!isComplete[(name, subject, version)])
                {
                    throw new FormatException($"its references form a cycle through version {version} of subject '{subject}'");
                }
            }
        }
    }

    public static string DigestOf(string text) => Convert.ToBase64String(SHA256.HashData(MemoryMarshal.AsBytes(text.AsSpan())));

    /// <exception cref="FormatException">The schema is invalid.</exception>
    public ParsedSchema Parse(RegistryState state, StoredVersion version)
    {
        if (parsed.TryGetValue(version.Content, out var schema))
        {
            return schema;
        }

        var source = SourceOf(state, version.Name.Context, version.Content);
        schema = ParsedSchema.Parse(version.Content.Format, source);
        var size = EntryOverheadCharacters + source.Text.Length + source.References.Sum(static reference => reference.Text.Length);
        if (Interlocked.Add(ref cachedCharacters, size) > MaxCachedCharacters)
        {
            Volatile.Write(ref cachedCharacters, size);
            parsed.Clear();
        }

        return parsed[version.Content] = schema;
    }

    /// <summary>Returns the digest of a stored schema's spelling, or of its stored text if it is invalid.</summary>
    /// <remarks>The spelling itself is not kept: with its references inlined, it can be far larger than the schema.</remarks>
    public string DigestOf(RegistryState state, StoredVersion version, SchemaSpelling spelling)
    {
        var known = spellings.GetValue(version.Content, static _ => new string?[3]);
        try
        {
            return known[(int)spelling] ??= DigestOf(spelling == SchemaSpelling.Resolved
                ? Parse(state, version).Render("resolved")!
                : Parse(state, version).Canonicalize(spelling == SchemaSpelling.Normalized));
        }
        catch (FormatException)
        {
            return DigestOf(version.Content.Text);
        }
    }

    /// <summary>Identifies the format, the rules and the metadata other than the version property.</summary>
    public string ContractOf(SchemaContent content) => content is { Metadata: null, RuleSet: null }
        ? content.TypeName
        : contracts.GetValue(content, static one => one.WithoutVersion() is not { Metadata: null, RuleSet: null } and var rest
            ? one.TypeName + DigestOf(rest.SerializeContract())
            : one.TypeName);
}

internal enum SchemaSpelling
{
    Canonical,
    Normalized,

    /// <summary>Avro with its references inlined.</summary>
    Resolved,
}
