using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>Encodes the fields that a schema does not declare, from the form in which <see cref="ProtobufDecoder"/> shows them.</summary>
/// <remarks>
/// The property's name is the field number, and its value names the wire type, as in <c>"4": {"varint": "7"}</c>. An array
/// repeats the field. A preview also has bare values: an integer, a double, text, hexadecimal bytes, or a message.
/// </remarks>
internal static class ProtobufUnknownFields
{
    /// <summary>Returns the field number that a property's name is, or null.</summary>
    public static int? NumberOf(JsonDatum property) =>
        int.TryParse(property.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number is > 0 and <= ProtobufField.MaxNumber ? number : null;

    public static void Write(CodedOutputStream output, int number, JsonDatum field, WorkBudget budget)
    {
        foreach (var value in field.Kind == JsonValueKind.Array ? field.Items() : [field])
        {
            budget.Check(value.Depth);
            var (kind, content) = KindOf(value);
            output.WriteTag(number, kind switch
            {
                "varint" => WireType.Varint,
                "fixed32" or "float" => WireType.Fixed32,
                "fixed64" or "double" => WireType.Fixed64,
                "bytes" => WireType.LengthDelimited,
                "group" => WireType.StartGroup,
                _ => throw value.Error("a field that the schema does not declare needs one of varint, fixed32, fixed64, bytes and group"),
            });
            WriteContent(output, kind, content, budget);
            if (kind == "group")
            {
                output.WriteTag(number, WireType.EndGroup);
            }
        }
    }

    private static (string Kind, JsonDatum Content) KindOf(JsonDatum value) => value.Kind switch
    {
        JsonValueKind.Object when value.Properties().Take(2).ToList() is [var only] && NumberOf(only) is null => (only.Name, only),
        JsonValueKind.Number when value.IsPreview => (value.Value.GetRawText().AsSpan().ContainsAny(".eE") ? "double" : "varint", value),
        JsonValueKind.Object or JsonValueKind.String when value.IsPreview => ("bytes", value),
        _ => ("", value),
    };

    private static void WriteContent(CodedOutputStream output, string kind, JsonDatum content, WorkBudget budget)
    {
        switch (kind)
        {
            case "varint":
                output.WriteInt64(content.Integer<long>());
                break;
            case "fixed32":
                output.WriteFixed32(content.Integer<uint>());
                break;
            case "fixed64":
                output.WriteFixed64(content.Integer<ulong>());
                break;
            case "float":
                output.WriteFloat(content.Real<float>());
                break;
            case "double":
                output.WriteDouble(content.Real<double>());
                break;
            case "bytes":
                output.WriteBytes(UnsafeByteOperations.UnsafeWrap(BytesOf(content, budget)));
                break;
            default:
                // A group has no length, so anything but whole fields would change the meaning of the fields after it.
                var fields = BytesOf(content, budget);
                RequireFields(fields, content);
                Array.ForEach(fields, output.WriteRawTag);
                break;
        }
    }

    private static byte[] BytesOf(JsonDatum content, WorkBudget budget) => content switch
    {
        { IsPreview: true, Kind: JsonValueKind.Object } => ProtobufEncoder.Buffer(budget, output =>
        {
            foreach (var field in content.Properties())
            {
                Write(output, NumberOf(field) ?? throw field.Error("expected a field number"), field, budget);
            }
        }),

        // Only a bare string is text.
        { Name: "bytes" or "group" } => ProtobufEncoder.Bytes(content),
        _ => content.Hex() ?? Encoding.UTF8.GetBytes(content.Text()),
    };

    private static void RequireFields(byte[] fields, JsonDatum content)
    {
        try
        {
            using var input = new CodedInputStream(fields);
            while (input.ReadTag() != 0)
            {
                input.SkipLastField();
            }
        }
        catch (InvalidProtocolBufferException)
        {
            throw content.Error("a group must consist of whole fields");
        }
    }
}
