extern alias ProtobufNet;

using System.Buffers.Text;
using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using ProtoParser = ProtobufNet::Google.Protobuf.Reflection.FileDescriptorSet;

namespace ActorBroker.Schemas;

/// <summary>
/// Parses one .proto file with protobuf-net. That parser has no limits of its own, so this reader hands it one token
/// per line and checks the budget each time.
/// </summary>
internal sealed partial class ProtoFileReader(string text, bool lenient, WorkBudget budget) : TextReader
{
    /// <summary>Where each line given to the parser starts in the text.</summary>
    private readonly List<int> offsets = [];
    private readonly List<(string Path, bool IsPublic)> imports = [];
    private Match next = Token().Match(text);
    private string previous = ";";
    private int depth;

    public static FileDescriptorProto Parse(string name, string text, bool lenient, WorkBudget budget)
    {
        if (Base64.IsValid(text) && !text.Trim().Contains(' '))
        {
            return FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(text));
        }

        using var reader = new ProtoFileReader(text.TrimStart('\ufeff'), lenient, budget);
        return reader.ReadFile(name);
    }

    /// <summary>The text of a file that can be imported without a reference, or null.</summary>
    public static string? BuiltIn(string path)
    {
        using var resource = typeof(ProtoParser).Assembly.GetManifestResourceStream("ProtoBuf." + path.Replace('/', '.'));
        using var reader = resource is null ? null : new StreamReader(resource);
        return reader?.ReadToEnd() ?? path switch
        {
            "confluent/meta.proto" => """
                syntax = "proto3"; package confluent;
                message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
                """,
            "confluent/type/decimal.proto" => """
                syntax = "proto3"; package confluent.type;
                message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
                """,
            _ => null,
        };
    }

    public override string? ReadLine()
    {
        if (lenient && offsets.Count == 0)
        {
            // As proto3, fields are read with or without labels, which also covers editions.
            offsets.Add(0);
            return "syntax = \"proto3\";";
        }

        while (Take() is { } token)
        {
            var startsStatement = previous is ";" or "{" or "}";
            if (startsStatement && depth == 0 && token.Value == "import")
            {
                ReadImport();
            }
            else if (lenient && startsStatement && token.Value is "syntax" or "edition" or "option" or "reserved" or "extensions")
            {
                SkipPast(";");
            }
            else if (lenient && token.Value == "[")
            {
                SkipPast("]");
            }
            else
            {
                offsets.Add(token.Index);
                return Emit(token);
            }
        }

        return depth <= 0 ? null : throw new FormatException("a closing '}' is missing");
    }

    private string Emit(Match token)
    {
        if (previous == "=" && token.Value == "{")
        {
            // The parser rejects lists in message-valued options, so such a value is passed on as base64 text.
            var value = text[token.Index..(SkipPast("}") + 1)];
            return previous = $"\"{{{Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(value))}}}\"";
        }

        depth += token.Value switch { "{" => 1, "}" => -1, _ => 0 };
        return previous = token.Value;
    }

    private FileDescriptorProto ReadFile(string name)
    {
        var parser = new ProtoParser();
        parser.Add("schema.proto", includeInOutput: true, this);
        var tolerated = lenient && parser.Files[0].MessageTypes.Count > 0;
        if (!tolerated && Array.Find(parser.GetErrors(), static error => error.IsError) is { } first)
        {
            var line = text.AsSpan(0, offsets.ElementAtOrDefault(first.LineNumber - 1)).Count('\n') + 1;
            throw new FormatException($"{name}, line {line}: {first.Message}");
        }

        using var buffer = new MemoryStream();
        parser.Serialize(ProtoBuf.Meta.RuntimeTypeModel.Default, buffer, includeImports: true);
        var file = FileDescriptorSet.Parser.ParseFrom(buffer.ToArray()).File[0];
        file.Name = name;
        file.Dependency.AddRange(imports.Select(static import => import.Path));
        file.PublicDependency.AddRange(Enumerable.Range(0, imports.Count).Where(index => imports[index].IsPublic));
        return file;
    }

    private void ReadImport()
    {
        var first = Take()?.Value;
        var path = first is "public" or "weak" ? Take()?.Value : first;
        imports.Add(path is ['"' or '\'', _, .., '"' or '\''] && Take()?.Value == ";"
            ? (path[1..^1], first == "public")
            : throw new FormatException("expected a quoted path and ';' after 'import'"));
    }

    private int SkipPast(string end)
    {
        var open = 0;
        while (Take() is { } token)
        {
            if (open == 0 && token.Value == end)
            {
                return token.Index;
            }

            open += token.Value switch { "{" or "[" => 1, "}" or "]" => -1, _ => 0 };
        }

        throw new FormatException($"a closing '{end}' is missing");
    }

    private Match? Take()
    {
        while (next is { Success: true } token)
        {
            budget.Check(depth);
            next = token.NextMatch();
            if (token.ValueSpan is not ['/', '/' or '*', ..])
            {
                // The parser derives JSON names in quadratic time.
                return token.Length <= 1_024 || token.ValueSpan[0] is '"' or '\''
                    ? token
                    : throw new FormatException("a name exceeds 1024 characters");
            }
        }

        return null;
    }

    [GeneratedRegex("""//[^\r\n]*|/\*(?s:.*?)(?:\*/|\z)|"(?>(?:[^"\\\n]+|\\.)*)"?|'(?>(?:[^'\\\n]+|\\.)*)'?|[\w.+-]+|\S""")]
    private static partial Regex Token();
}
