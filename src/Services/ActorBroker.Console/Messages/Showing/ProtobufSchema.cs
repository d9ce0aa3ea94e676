namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>The messages of a .proto file, and of those that it imports, as far as it takes to name the fields of values (https://protobuf.dev/reference/protobuf/proto3-spec/).</summary>
internal sealed class ProtobufSchema
{
    /// <summary>What files import without a registry having it.</summary>
    private const string WellKnown = """
        package google.protobuf;
        message Timestamp { int64 seconds = 1; int32 nanos = 2; }
        message Duration { int64 seconds = 1; int32 nanos = 2; }
        message Any { string type_url = 1; bytes value = 2; }
        message DoubleValue { double value = 1; }
        message FloatValue { float value = 1; }
        message Int64Value { int64 value = 1; }
        message UInt64Value { uint64 value = 1; }
        message Int32Value { int32 value = 1; }
        message UInt32Value { uint32 value = 1; }
        message BoolValue { bool value = 1; }
        message StringValue { string value = 1; }
        message BytesValue { bytes value = 1; }
        """;

    private readonly Dictionary<string, ProtobufType> types = [];
    private readonly List<ProtobufType> messages;

    private ProtobufSchema(string file, IEnumerable<string> imports)
    {
        foreach (var import in imports.Prepend(WellKnown))
        {
            _ = new ProtobufParser(import, types).Read();
        }

        messages = new ProtobufParser(file, types).Read();
        foreach (var type in types.Values)
        {
            foreach (var field in type.Fields.Values)
            {
                field.Type ??= Find(field.TypeName, type.Name);
            }
        }
    }

    /// <param name="imports">Other files whose types it uses.</param>
    /// <exception cref="FormatException">One of them is no such file.</exception>
    public static ProtobufSchema Parse(string file, IEnumerable<string> imports) => new(file, imports);

    /// <summary>The message that a value names by where it stands: the index among the file's messages, then among those within it.</summary>
    /// <returns>Null when there is none.</returns>
    public ProtobufType? Find(IReadOnlyList<int> path)
    {
        var (among, found) = (messages, (ProtobufType?)null);
        foreach (var index in path)
        {
            found = index >= 0 && index < among.Count ? among[index] : null;
            if (found is null)
            {
                return null;
            }

            among = found.Messages;
        }

        return found;
    }

    /// <summary>Looks for a name from where it is used outwards.</summary>
    private ProtobufType? Find(string name, string from)
    {
        if (name.StartsWith('.'))
        {
            return types.GetValueOrDefault(name[1..]);
        }

        for (var scope = from; ; scope = scope[..scope.LastIndexOf('.')])
        {
            if (types.TryGetValue($"{scope}.{name}", out var found))
            {
                return found;
            }

            if (!scope.Contains('.'))
            {
                return types.GetValueOrDefault(name);
            }
        }
    }
}
