extern alias ProtobufNet;

using System.Globalization;
using Google.Protobuf.Reflection;
using ProtoBuf.Meta;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using ProtoParser = ProtobufNet::Google.Protobuf.Reflection.FileDescriptorSet;

namespace ActorBroker.Schemas;

/// <summary>
/// Parses one .proto file with protobuf-net. That parser has no limits of its own, so this reader hands it one token
/// per line and checks the budget each time.
/// </summary>
internal sealed class ProtoFileReader(ProtoTokenizer tokens, bool lenient, WorkBudget budget) : TextReader
{
    private const int LinesPerErrorCheck = 256;

    private static readonly RuntimeTypeModel Serializer = CreateSerializer();

    private readonly ProtoParser parser = new();
    private readonly ProtoStatements statements = new(tokens, budget);

    /// <summary>Where each line given to the parser is in the text.</summary>
    private readonly List<int> offsets = [];

    /// <summary>Collects the package and the imports.</summary>
    private readonly FileDescriptorProto header = new();
    private string previous = ";";
    private int depth;

    public static ProtoFile Parse(string name, string text, bool lenient, WorkBudget budget)
    {
        text = text.TrimStart('\ufeff');
        if (ProtoDescriptorReader.IsDescriptor(text))
        {
            return ProtoDescriptorReader.Parse(name, text, budget);
        }

        using var reader = new ProtoFileReader(new(name, text, budget), lenient, budget);
        return reader.ReadFile(name);
    }

    public override string? ReadLine()
    {
        if (lenient && offsets.Count == 0)
        {
            // As proto3, fields are read with or without labels, which also covers editions.
            offsets.Add(0);
            return "syntax = \"proto3\";";
        }

        if (!lenient && offsets.Count % LinesPerErrorCheck == 0)
        {
            // The parser continues after an error, at the cost of an exception for each statement.
            ThrowFirstError();
        }

        if (tokens.Next.Length == 0)
        {
            return depth <= 0 ? null : throw tokens.Unexpected("a closing '}'");
        }

        var token = tokens.Take();
        offsets.Add(tokens.Offset);
        if (previous is ";" or "{" or "}" && ReadStatement(token) is { } replacement)
        {
            return replacement;
        }

        return token == "[" ? ReadBracketed() : Emit(token);
    }

    private static RuntimeTypeModel CreateSerializer()
    {
        // Concurrent first uses wait for one lock, and by default fail after five seconds on a busy machine.
        var model = RuntimeTypeModel.Create();
        model.MetadataTimeoutMilliseconds = int.MaxValue;
        return model;
    }

    /// <summary>Returns what the parser sees in place of a statement, or null if the parser reads the statement itself.</summary>
    private string? ReadStatement(string keyword)
    {
        switch (keyword)
        {
            case "import" when depth == 0:
                ReadImport();
                return "";
            case "package" when depth == 0:
                header.Package = header.HasPackage ? throw tokens.Error("the package is declared twice") : tokens.Take();
                tokens.Expect(";");
                return "";
            case "syntax" or "edition" when depth == 0 && lenient:
                return SkipPast(";");
            case "export" or "local" when lenient && tokens.Next is "message" or "enum":
                return "";
            case "edition" when depth == 0:
                return ReadEdition();
            case "export" or "local" when header.Edition >= Edition._2024 && tokens.Next is "message" or "enum":
                return ReadVisibility(keyword);
            case "optional" or "required" when header.HasEdition:
                throw tokens.Error($"editions have no label '{keyword}'; set features.field_presence instead");
            case "option" or "reserved" or "extensions" when tokens.Next != "=":
                return lenient ? SkipPast(";") : statements.ReadStatement(keyword, header.HasEdition);
            default:
                return null;
        }
    }

    /// <summary>The declarations of an edition have the grammar of proto3.</summary>
    private string ReadEdition()
    {
        var isFirst = offsets.Count == 1;
        tokens.Expect("=");
        var name = new ProtoOptionParser(tokens, budget).ReadString().ToStringUtf8();
        tokens.Expect(";");
        header.Syntax = isFirst ? ProtoEditions.Syntax : throw tokens.Error("the edition must be the first statement");
        header.Edition = ProtoEditions.Parse(name) ?? throw tokens.Error(ProtoEditions.Unsupported);
        return "syntax = \"proto3\";";
    }

    private string ReadVisibility(string keyword)
    {
        var declaration = $"{Emit(tokens.Take())} {Emit(tokens.Take())}";
        tokens.Expect("{");
        return $"{declaration} {Emit("{")} option {statements.DeferVisibility(keyword)};";
    }

    private string ReadBracketed()
    {
        if (lenient)
        {
            return SkipPast("]");
        }

        var placeholder = statements.ReadBracketed();
        return tokens.TryTake("{") ? $"{Emit("{")} option {placeholder};" : $"[{placeholder}]";
    }

    private string Emit(string token)
    {
        if (!lenient && !ProtoTokenizer.IsWord(token) && !ProtoTokenizer.IsString(token) && !"{}()<>,;=".Contains(token[0]))
        {
            throw tokens.Error($"unexpected character '{token[0]}' (U+{(int)token[0]:X4})");
        }

        if (previous == "=" && depth > 0)
        {
            // The parser would read an octal number as decimal.
            token = ProtoLiterals.ParseInteger(token, FieldKind.Int32)?.ToString(CultureInfo.InvariantCulture)
                ?? (lenient ? token : throw tokens.Error($"expected a 32-bit integer but found '{token}'"));
        }

        depth += token switch { "{" => 1, "}" => -1, _ => 0 };
        budget.Check(depth);
        return previous = token;
    }

    private ProtoFile ReadFile(string name)
    {
        parser.Add("schema.proto", includeInOutput: true, this);
        if (!lenient || parser.Files[0].MessageTypes.Count == 0)
        {
            ThrowFirstError();
        }

        using var buffer = new MemoryStream();
        parser.Serialize(Serializer, buffer, includeImports: true);
        using var input = new ProtoDescriptorReader(buffer.ToArray(), budget);
        var descriptor = FileDescriptorSet.Parser.ParseFrom(input).File[0];
        descriptor.Name = name;
        descriptor.MergeFrom(header);
        var file = new ProtoFile(name, descriptor) { WrittenOptions = new(ReferenceEqualityComparer.Instance) };
        statements.Restore(file);
        foreach (var message in file.Elements(budget).Select(static element => element.Node).OfType<DescriptorProto>())
        {
            // With map entries last, a message has the same index in the text and in the descriptor.
            var nested = message.NestedType.OrderBy(file.IsImplicitMapEntry).ToList();
            message.NestedType.Clear();
            message.NestedType.AddRange(nested);
            NameSyntheticOneofs(message);
        }

        return file;
    }

    /// <summary>Gives the oneofs of proto3 <c>optional</c> fields the names that protoc does, which avoid the declared names.</summary>
    private void NameSyntheticOneofs(DescriptorProto message)
    {
        var optional = message.Field.Where(static field => field.Proto3Optional).ToList();
        var names = message.OneofDecl.SkipLast(optional.Count).Select(static oneof => oneof.Name)
            .Concat(message.Field.Select(static field => field.Name)).ToHashSet();
        foreach (var field in optional)
        {
            var name = field.Name.StartsWith('_') ? field.Name : "_" + field.Name;
            while (!names.Add(name))
            {
                budget.Check();
                name = "X" + name;
            }

            message.OneofDecl[field.OneofIndex].Name = name;
        }
    }

    private void ThrowFirstError()
    {
        if (Array.Find(parser.GetErrors(), static error => error.IsError) is { } first)
        {
            throw tokens.Error(first.Message, offsets.ElementAtOrDefault(first.LineNumber - 1));
        }
    }

    private void ReadImport()
    {
        if ((lenient || header.Edition >= Edition._2024) && tokens.TryTake("option"))
        {
            ProtoEditions.AddOptionImport(header, new ProtoOptionParser(tokens, budget).ReadString());
        }
        else
        {
            var indexes = tokens.TryTake("public") ? header.PublicDependency : tokens.TryTake("weak") ? header.WeakDependency : null;
            indexes?.Add(header.Dependency.Count);
            header.Dependency.Add(new ProtoOptionParser(tokens, budget).ReadString().ToStringUtf8());
        }

        tokens.Expect(";");
    }

    /// <summary>Returns the empty line that replaces the skipped tokens.</summary>
    private string SkipPast(string end)
    {
        for (var open = 0; open != 0 || !tokens.TryTake(end);)
        {
            open += tokens.Take() switch { "{" or "[" => 1, "}" or "]" => -1, "" => throw tokens.Unexpected($"a closing '{end}'"), _ => 0 };
        }

        return "";
    }
}
