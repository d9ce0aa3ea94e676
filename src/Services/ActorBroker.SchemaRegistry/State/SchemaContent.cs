using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

internal sealed record VersionReference(string Name, string Subject, int Version);

/// <summary>A schema's identity: everything that an id stands for.</summary>
internal sealed record SchemaContent(
    SchemaFormat Format, string Text, VersionReference[] References, SchemaMetadata? Metadata, SchemaRuleSet? RuleSet)
{
    public string TypeName => Format switch { SchemaFormat.Avro => "AVRO", SchemaFormat.Json => "JSON", _ => "PROTOBUF" };

    public static SchemaFormat? FormatOf(string? typeName) => typeName switch
    {
        null or "" or "AVRO" => SchemaFormat.Avro,
        "JSON" => SchemaFormat.Json,
        "PROTOBUF" => SchemaFormat.Protobuf,
        _ => null,
    };

    /// <summary>Compares the format, the metadata and the rules.</summary>
    public bool HasContractOf(SchemaContent other) => Format == other.Format
        && ((Metadata, RuleSet) == (other.Metadata, other.RuleSet) || SerializeContract() == other.SerializeContract());

    public string SerializeContract() =>
        JsonSerializer.Serialize(new SchemaRecordValue(Metadata: Metadata, RuleSet: RuleSet), RegistryRecordJson.Compact.SchemaRecordValue);

    public SchemaContent WithoutVersion() => Metadata is null ? this : this with { Metadata = Metadata.WithoutVersion() };

    /// <summary>Returns Confluent's GUID. It is an MD5 hash, so equal GUIDs do not prove equal content.</summary>
    public Guid ComputeGuid()
    {
        var input = new ArrayBufferWriter<byte>(Text.Length + 64);
        Add(Text);
        foreach (var reference in References)
        {
            Add(reference.Name, reference.Subject);
            BinaryPrimitives.WriteInt32BigEndian(input.GetSpan(sizeof(int)), reference.Version);
            input.Advance(sizeof(int));
        }

        if (Metadata is not null)
        {
            Add("\u0001");
            Add([.. Metadata.Tags?.SelectMany(static tags => tags.Value.Prepend(tags.Key)) ?? []]);
            Add([.. Flatten(Metadata.Properties), .. Metadata.Sensitive ?? []]);
        }

        Add(RuleSet is null ? null : "\u0001");
        foreach (var rule in RuleSet?.AllRules() ?? [])
        {
            Add(rule.Name, rule.Doc);
            input.Write([(byte)Array.IndexOf(SchemaRule.Kinds, rule.Kind), (byte)Array.IndexOf(SchemaRule.Modes, rule.Mode)]);
            Add([rule.Type, .. rule.Tags ?? [], .. Flatten(rule.Params), rule.Expr, rule.OnSuccess, rule.OnFailure]);
            Add(rule.Disabled == true ? "\u0001" : "\0");
        }

        Add(RuleSet?.EnableAt);
        return new Guid(MD5.HashData(input.WrittenSpan), bigEndian: true);

        void Add(params ReadOnlySpan<string?> texts)
        {
            foreach (var text in texts)
            {
                Encoding.UTF8.GetBytes(text, input);
            }
        }
    }

    private static IEnumerable<string> Flatten(IReadOnlyDictionary<string, string>? map) =>
        map?.SelectMany(static entry => new[] { entry.Key, entry.Value }) ?? [];
}
