using Google.Protobuf;
using Google.Protobuf.Reflection;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>The supported editions, and the descriptor fields of edition 2024, which Google.Protobuf 3.26 keeps as unknown.</summary>
internal static class ProtoEditions
{
    public const string Syntax = "editions";
    public const string Unsupported = "only the editions 2023 and 2024 are supported";

    private const int OptionDependencyField = 15;

    /// <summary>The keywords, by their value of <c>SymbolVisibility</c>.</summary>
    private static readonly string?[] Visibilities = [null, "local", "export"];

    public static Edition? Parse(string name) => name switch { "2023" => Edition._2023, "2024" => Edition._2024, _ => null };

    public static string? NameOf(Edition edition) => edition switch { Edition._2023 => "2023", Edition._2024 => "2024", _ => null };

    public static void AddOptionImport(FileDescriptorProto file, ByteString path) =>
        Merge(file, WireFormat.MakeTag(OptionDependencyField, WireType.LengthDelimited), output => output.WriteBytes(path));

    public static List<string> OptionImportsOf(ProtoFile file) =>
        Read(file, file.Descriptor, WireFormat.MakeTag(OptionDependencyField, WireType.LengthDelimited), static one => one.ReadString());

    public static void SetVisibility(IMessage type, string keyword) =>
        Merge(type, VisibilityTag(type), output => output.WriteEnum(Array.IndexOf(Visibilities, keyword)));

    /// <summary>Returns the keyword of a message or an enum, or null if it has none.</summary>
    public static string? VisibilityOf(ProtoFile file, IMessage type) =>
        Visibilities.ElementAtOrDefault(Read(file, type, VisibilityTag(type), static input => input.ReadEnum()).LastOrDefault());

    private static uint VisibilityTag(IMessage type) => WireFormat.MakeTag(type is DescriptorProto ? 11 : 6, WireType.Varint);

    private static void Merge(IMessage message, uint tag, Action<CodedOutputStream> writeValue)
    {
        using var stream = new MemoryStream();
        using var output = new CodedOutputStream(stream, bufferSize: 64, leaveOpen: true);
        output.WriteTag(tag);
        writeValue(output);
        output.Flush();
        message.MergeFrom(stream.ToArray());
    }

    private static List<T> Read<T>(ProtoFile file, IMessage message, uint wanted, Func<CodedInputStream, T> readValue)
    {
        var values = new List<T>();
        var hasFields = file is { UsesEditions: true, Descriptor.Edition: >= Edition._2024 };
        using var input = new CodedInputStream(hasFields ? message.ToByteArray() : []);
        while (input.ReadTag() is not 0 and var tag)
        {
            if (tag == wanted)
            {
                values.Add(readValue(input));
            }
            else
            {
                input.SkipLastField();
            }
        }

        return values;
    }
}
