using System.Buffers.Binary;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;
using ActorBroker.Protocol.MetadataRecords;
using ActorBroker.Protocol.ShareRecords;
using ActorBroker.Protocol.StorageRecords;
using ActorBroker.Protocol.TransactionRecords;

namespace ActorBroker.Cli.Dump;

/// <summary>
/// Keys and values of internal topics as JSON, in the form of kafka-dump-log. A coordinator's key starts with the type of the record and its value with a version; records of the metadata have both in the value.
/// </summary>
internal static class InternalRecordText
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new IdConverter() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { LeaveOutType, OmitUnsetTags } },
    };

    /// <summary>The kind that the directory of a log tells.</summary>
    public static RecordKind KindOf(string file)
    {
        var directory = Path.GetFileName(Path.GetDirectoryName(Path.GetFullPath(file))) ?? "";
        var dash = directory.LastIndexOf('-');
        return (dash < 0 ? directory : directory[..dash]) switch
        {
            "__consumer_offsets" => RecordKind.Groups,
            "__transaction_state" => RecordKind.Transactions,
            "__share_group_state" => RecordKind.ShareStates,
            "__cluster_metadata" => RecordKind.Metadata,
            "__remote_log_metadata" => RecordKind.RemoteSegments,
            _ => RecordKind.Text,
        };
    }

    public static (string? Key, string? Value) Decode(RecordKind kind, byte[]? key, byte[]? value)
    {
        try
        {
            return kind switch
            {
                RecordKind.Groups => Coordinated(key, value, GroupRecordCatalog.CreateKey, GroupRecordCatalog.CreateValue),
                RecordKind.Transactions => Coordinated(key, value, TransactionRecordCatalog.CreateKey, TransactionRecordCatalog.CreateValue),
                RecordKind.ShareStates => Coordinated(key, value, ShareRecordCatalog.CreateKey, ShareRecordCatalog.CreateValue),
                RecordKind.Metadata => (null, Typed(value, MetadataRecordCatalog.Create)),
                _ => (null, Typed(value, StorageRecordCatalog.Create)),
            };
        }
        catch (ProtocolException problem)
        {
            return ($"<unreadable: {problem.Message}>", null);
        }
    }

    private static (string? Key, string? Value) Coordinated(byte[]? key, byte[]? value, Func<int, IRecordKey?> createKey, Func<int, IRecordValue?> createValue)
    {
        if (key is null || key.Length < sizeof(short))
        {
            return ("<none>", "<none>");
        }

        var type = BinaryPrimitives.ReadInt16BigEndian(key);
        if (createKey(type) is not { } emptyKey || createValue(type) is not { } emptyValue)
        {
            return ($"<type {type}>", value is null ? "<DELETE>" : $"<{value.Length} bytes>");
        }

        Read(emptyKey, key.AsMemory(sizeof(short)), version: 0);
        var keyText = JsonSerializer.Serialize(new { Type = $"{type}", Data = (object)emptyKey }, Options);
        if (value is null || value.Length < sizeof(short))
        {
            return (keyText, "<DELETE>");
        }

        var version = BinaryPrimitives.ReadInt16BigEndian(value);
        Read(emptyValue, value.AsMemory(sizeof(short)), version);
        return (keyText, JsonSerializer.Serialize(new { Version = $"{version}", Data = (object)emptyValue }, Options));
    }

    private static string Typed(byte[]? value, Func<int, ITypedRecord?> create)
    {
        var reader = new ProtocolReader(value ?? []);
        reader.ReadUVarint(); // the version of this frame
        var type = (int)reader.ReadUVarint();
        var version = (short)reader.ReadUVarint();
        if (create(type) is not { } record)
        {
            return $"<type {type}>";
        }

        record.Read(ref reader, version);
        if (record is ClusterLinkRecord link)
        {
            foreach (var secret in link.Properties.Where(static property => !ClusterLinkProperties.IsPublic(property.Name)))
            {
                secret.Value = ClusterLinkProperties.Hidden;
            }
        }

        return JsonSerializer.Serialize(new { Type = ConstantName(record.GetType().Name), Version = version, Data = (object)record }, Options);
    }

    /// <summary>The type stands beside the record's data, not in it.</summary>
    private static void LeaveOutType(JsonTypeInfo type)
    {
        if (type.Properties.FirstOrDefault(static property => property.Name == "recordType") is { } number)
        {
            type.Properties.Remove(number);
        }
    }

    /// <summary>Omits the tagged fields that 0.3.0 added unless they are set, so that other records print as in earlier releases.</summary>
    private static void OmitUnsetTags(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if ((type.Type.Name, property.Name) is (nameof(AccessControlEntryRecord), "decimalRange")
                or (nameof(StreamsGroupTopologyValue), "description")
                or (nameof(StreamsGroupMetadataValue), "storedDescriptionTopologyEpoch" or "failedDescriptionTopologyEpoch"))
            {
                property.ShouldSerialize = static (_, value) => value is not ("" or -1 or ReadOnlyMemory<byte> { IsEmpty: true });
            }
        }
    }

    private static void Read(IMessage message, ReadOnlyMemory<byte> bytes, short version)
    {
        var reader = new ProtocolReader(bytes);
        message.Read(ref reader, version);
    }

    /// <summary>RegisterBrokerRecord as REGISTER_BROKER_RECORD.</summary>
    private static string ConstantName(string name)
    {
        var text = new StringBuilder(name.Length + 4);
        foreach (var letter in name)
        {
            text.Append(char.IsUpper(letter) && text.Length > 0 ? "_" : "").Append(char.ToUpperInvariant(letter));
        }

        return text.ToString();
    }

    /// <summary>Writes ids as all tools do, so that a topic's can be found.</summary>
    private sealed class IdConverter : JsonConverter<Guid>
    {
        public override Guid Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, Guid value, JsonSerializerOptions options) => writer.WriteStringValue(new TopicId(value).ToString());
    }
}
