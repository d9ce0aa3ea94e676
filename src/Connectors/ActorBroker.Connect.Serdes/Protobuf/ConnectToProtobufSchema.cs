using System.Globalization;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.ConnectProtobufNames;

namespace ActorBroker.Connect.Serdes;

/// <summary>Derives a proto3 file from one Connect schema. Structs, maps and enums are nested in the message that uses them.</summary>
internal sealed class ConnectToProtobufSchema(ProtobufConverterOptions options)
{
    private readonly List<string> imports = [];
    private int unnamed;

    /// <summary>Returns the file and the simple name of the root message.</summary>
    public (ProtobufSchema Schema, string Message) Convert(ConnectSchema? root)
    {
        if (root is null or { Type: ConnectType.Array or ConnectType.Map })
        {
            throw new ConnectDataException("Protobuf needs a struct or primitive with a schema.");
        }

        if (root.Type != ConnectType.Struct)
        {
            return (ProtobufSchema.Parse(new(ProtoBuiltIns.Find(WrappersFile)!)), WrapperOf(ScalarOf(root)));
        }

        var parts = Array.ConvertAll(NameOf(root).Split('.'), part => Identifier(part, options));
        var message = Message(parts[^1], root.Fields, depth: 1);
        var package = parts.Length > 1 ? $"package {string.Join('.', parts[..^1])};" : "";
        var header = string.Concat(imports.Distinct().Select(static path => $"import \"{path}\";\n"));
        return (ProtobufSchema.Parse(new($"syntax = \"proto3\";\n{package}\n{header}{message}")), parts[^1]);
    }

    private static string ScalarOf(ConnectSchema schema) => (schema.Type, schema.GetParameter(TypeParameter)) switch
    {
        (ConnectType.Int32, ("sint32" or "sfixed32") and var type) => type,
        (ConnectType.Int64, ("uint32" or "fixed32" or "uint64" or "sint64" or "fixed64" or "sfixed64") and var type) => type,
        (ConnectType.Int8 or ConnectType.Int16, _) => "int32",
        (ConnectType.Float32, _) => "float",
        (ConnectType.Float64, _) => "double",
        (ConnectType.Boolean, _) => "bool",
        _ => ProtoLiterals.Keyword(schema.Type),
    };

    private static string WrapperOf(string scalar) => scalar switch
    {
        ['u' or 'f', .., '2' or '4'] => $"UInt{scalar[^2..]}Value",
        [.., '2' or '4'] => $"Int{scalar[^2..]}Value",
        _ => ProtoLiterals.JsonName($"_{scalar}_value"),
    };

    private static int? Integer(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static ConnectSchema Typed(ConnectSchema? element) =>
        element ?? throw new ConnectDataException("Protobuf needs a schema for the elements of each array and map.");

    private static string Metadata(ConnectSchema schema)
    {
        (string Key, string? Value)[] parameters = schema switch
        {
            { LogicalType: ConnectLogicalType.Decimal } =>
                [("precision", schema.GetParameter(PrecisionParameter)), ("scale", schema.GetParameter("scale"))],
            { Type: ConnectType.Int8 or ConnectType.Int16 } => [("connect.type", ProtoLiterals.Keyword(schema.Type))],
            _ => [],
        };
        var entries = parameters.Where(static entry => entry.Value is not null)
            .Select(static entry => $"{{ key: \"{entry.Key}\", value: {ProtoLiterals.Quote(entry.Value!)} }}");
        return parameters.Length == 0 ? "" : $" [(confluent.field_meta) = {{ params: [{string.Join(", ", entries)}] }}]";
    }

    private string NameOf(ConnectSchema schema) => schema.Name is { Length: > 0 } name ? name : $"ConnectDefault{++unnamed}";

    private string SimpleNameOf(ConnectSchema schema) => Identifier(NameOf(schema).Split('.')[^1], options);

    private string Message(string name, IReadOnlyList<ConnectField> fields, int depth)
    {
        if (depth > WorkBudget.MaxDepth)
        {
            throw new ConnectDataException($"The schema has more than {WorkBudget.MaxDepth} levels.");
        }

        var scope = new MessageScope([.. fields.SelectMany(static field => IsUnion(field.Schema) ? field.Schema.Fields : [field])], depth);
        var body = string.Concat(fields.Select(field => IsUnion(field.Schema)
            ? $"oneof {SimpleNameOf(field.Schema)} {{\n{string.Concat(field.Schema.Fields.Select(one => Field(one, scope, true)))}}}\n"
            : Field(field, scope, isInOneof: false)));
        return $"message {name} {{\n{body}{scope.Declarations}}}\n";
    }

    private string Field(ConnectField field, MessageScope scope, bool isInOneof)
    {
        var isArray = field.Schema.Type == ConnectType.Array;
        var schema = isArray ? Typed(field.Schema.ValueSchema) : field.Schema;
        if (isArray && schema.Type is ConnectType.Array or ConnectType.Map)
        {
            throw new ConnectDataException($"Field '{field.Name}' is an array of arrays or maps, which Protobuf does not support.");
        }

        var isNullable = schema.IsOptional && !isInOneof;
        var label = isArray || schema.Type == ConnectType.Map ? "repeated" : isNullable && options.OptionalForNullables ? "optional" : "";
        var tag = Integer(field.Schema.GetParameter(TagParameter)) ?? scope.NextTag();
        return $"{label} {TypeOf(schema, scope, isNullable)} {Identifier(field.Name, options)} = {tag}{Metadata(schema)};\n";
    }

    private string TypeOf(ConnectSchema schema, MessageScope scope, bool isNullable)
    {
        switch (schema)
        {
            case { LogicalType: not ConnectLogicalType.None }:
                var message = LogicalMessages[(int)schema.LogicalType];
                imports.Add(message.Replace('.', '/').ToLowerInvariant() + ".proto");
                return message;
            case { Type: ConnectType.Struct }:
                return scope.Declare(SimpleNameOf(schema), "Message", schema, name => Message(name, schema.Fields, scope.Depth + 1));
            case { Type: ConnectType.Map }:
                ConnectField[] entry = [new("key", Typed(schema.KeySchema)), new("value", Typed(schema.ValueSchema))];
                var entryName = ProtoLiterals.JsonName($"_{SimpleNameOf(schema)}_entry");
                return scope.Declare(entryName, "Entry", schema, name => Message(name, entry, scope.Depth + 1));
            case { Type: ConnectType.String or ConnectType.Int32 } when schema.GetParameter(EnumParameter) is { } enumName:
                var symbols = schema.Parameters.Where(static one => one.Key.StartsWith(EnumParameter + ".", StringComparison.Ordinal))
                    .Select(one => $"{Identifier(one.Key[(EnumParameter.Length + 1)..], options)} = {Integer(one.Value)};\n");
                return scope.Declare(Identifier(enumName, options), "Enum", schema, name =>
                    $"enum {name} {{\n{string.Concat(symbols)}}}\n");
            case var _ when isNullable && options.WrapperForNullables:
                imports.Add(WrappersFile);
                return "google.protobuf." + WrapperOf(ScalarOf(schema));
            default:
                return ScalarOf(schema);
        }
    }

    /// <summary>The field numbers and nested types of one message.</summary>
    private sealed class MessageScope(ConnectField[] fields, int depth)
    {
        private readonly HashSet<int?> tags = [.. fields.Select(static one => Integer(one.Schema.GetParameter(TagParameter)))];
        private readonly OrderedDictionary<string, (ConnectSchema Shape, string Text)> types = [];
        private int lastTag;

        public int Depth => depth;

        public string Declarations => string.Concat(types.Values.Select(static type => type.Text));

        public int NextTag() => lastTag = Enumerable.InfiniteSequence(lastTag + 1, 1).First(tag => !tags.Contains(tag));

        /// <summary>Declares a type once, and returns its name. The suffix resolves a conflict with a field or another type.</summary>
        public string Declare(string name, string suffix, ConnectSchema schema, Func<string, string> print)
        {
            var shape = schema.WithParameter(TagParameter, "") with { IsOptional = false, Default = null, Doc = null };
            while (fields.Any(one => one.Name == name) || (types.TryGetValue(name, out var other) && other.Shape != shape))
            {
                name += suffix;
            }

            if (!types.ContainsKey(name))
            {
                types[name] = (shape, print(name));
            }

            return name;
        }
    }
}
