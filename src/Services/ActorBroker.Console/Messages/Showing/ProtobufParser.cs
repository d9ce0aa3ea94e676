using System.Globalization;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Reads the messages and enums of one .proto file. What says nothing of the fields of values, such as options, services and extensions, is passed over.</summary>
/// <param name="types">Gets them, by their full names.</param>
internal sealed class ProtobufParser(string text, Dictionary<string, ProtobufType> types)
{
    /// <summary>How deep messages may stand in each other.</summary>
    public const int MaxDepth = 32;

    private string package = "";
    private int at;

    /// <summary>A name, a number, a quoted text or a sign; empty at the end.</summary>
    private string token = "";

    /// <returns>The messages that stand in no other, in their order.</returns>
    /// <exception cref="FormatException">This is no such file.</exception>
    public List<ProtobufType> Read()
    {
        var messages = new List<ProtobufType>();
        for (Next(); token.Length > 0; Next())
        {
            switch (token)
            {
                case "package":
                    package = Next();
                    SkipStatement();
                    break;
                case "message":
                    messages.Add(ReadMessage(package, 0));
                    break;
                case "enum":
                    ReadEnum(package);
                    break;
                case "service" or "extend":
                    SkipBlock();
                    break;
                case ";":
                    break;
                case "syntax" or "edition" or "import" or "option":
                    SkipStatement();
                    break;
                default:
                    throw Unexpected();
            }
        }

        return messages;
    }

    private ProtobufType ReadMessage(string scope, int depth)
    {
        var message = new ProtobufType(FullName(scope, Next()));
        types.TryAdd(message.Name, message);
        Expect("{");
        ReadFields(message, depth < MaxDepth ? depth + 1 : throw new FormatException("messages stand too deep in each other"));
        return message;
    }

    private void ReadFields(ProtobufType message, int depth)
    {
        while (Next() != "}")
        {
            switch (token)
            {
                case "message":
                    message.Messages.Add(ReadMessage(message.Name, depth));
                    break;
                case "enum":
                    ReadEnum(message.Name);
                    break;
                case "oneof":
                    Next();
                    Expect("{");
                    ReadFields(message, depth < MaxDepth ? depth + 1 : throw new FormatException("messages stand too deep in each other"));
                    break;
                case "extend":
                    SkipBlock();
                    break;
                case "option" or "reserved" or "extensions":
                    SkipStatement();
                    break;
                case ";":
                    break;
                default:
                    ReadField(message);
                    break;
            }
        }
    }

    private void ReadField(ProtobufType message)
    {
        var isRepeated = token == "repeated";
        var type = token is "repeated" or "optional" or "required" ? Next() : token;
        if (type == "group")
        {
            SkipBlock();
            return;
        }

        var entry = type == "map" && Next() == "<" ? ReadMapEntry(message.Name) : null;
        var name = entry is null && type == "map" ? token : Next();
        Expect("=");
        message.Fields[Number()] = new ProtobufField(name, type, isRepeated || entry is not null) { Type = entry, IsMap = entry is not null };
        SkipStatement();
    }

    private ProtobufType ReadMapEntry(string scope)
    {
        var entry = new ProtobufType($"{scope}.map {at}");
        entry.Fields[1] = new ProtobufField("key", Next(), false);
        Expect(",");
        entry.Fields[2] = new ProtobufField("value", Next(), false);
        Expect(">");
        types[entry.Name] = entry;
        return entry;
    }

    private void ReadEnum(string scope)
    {
        var names = new Dictionary<long, string>();
        var name = FullName(scope, Next());
        types.TryAdd(name, new ProtobufType(name) { Names = names });
        Expect("{");
        while (Next() != "}")
        {
            if (token is not ("option" or "reserved" or ";"))
            {
                var value = token;
                Expect("=");
                names.TryAdd(Number(), value);
            }

            if (token != ";")
            {
                SkipStatement();
            }
        }
    }

    private int Number()
    {
        var number = Next();
        var isHex = number.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        return int.TryParse(isHex ? number[2..] : number, isHex ? NumberStyles.HexNumber : NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : throw Unexpected();
    }

    private void Expect(string sign)
    {
        if (Next() != sign)
        {
            throw Unexpected();
        }
    }

    private FormatException Unexpected() => new(token.Length == 0 ? "the schema ends too early" : $"'{token}' makes no sense in the schema");

    /// <summary>To the next semicolon that stands in no brackets.</summary>
    private void SkipStatement()
    {
        for (var depth = 0; token != ";" || depth > 0; Next())
        {
            depth += token switch { "{" or "[" => 1, "}" or "]" => -1, "" => throw Unexpected(), _ => 0 };
        }
    }

    /// <summary>To the end of the next braces.</summary>
    private void SkipBlock()
    {
        var depth = 0;
        do
        {
            depth += Next() switch { "{" => 1, "}" => -1, "" => throw Unexpected(), _ => 0 };
        }
        while (depth > 0 || token != "}");
    }

    private string Next()
    {
        SkipBlanks();
        var start = at;
        if (at < text.Length && text[at++] is var first)
        {
            if (IsOfWord(first))
            {
                while (at < text.Length && IsOfWord(text[at]))
                {
                    at++;
                }
            }
            else if (first is '"' or '\'')
            {
                while (at < text.Length && text[at] != first)
                {
                    at += text[at] == '\\' ? 2 : 1;
                }

                at = Math.Min(at + 1, text.Length);
            }
        }

        return token = text[start..at];
    }

    /// <summary>Comments are blanks as well.</summary>
    private void SkipBlanks()
    {
        while (at < text.Length)
        {
            var ending = text.AsSpan(at) is ['/', '/', ..] ? "\n" : text.AsSpan(at) is ['/', '*', ..] ? "*/" : null;
            if (ending is not null)
            {
                at = text.IndexOf(ending, at + 2, StringComparison.Ordinal) is >= 0 and var end ? end + ending.Length : text.Length;
            }
            else if (char.IsWhiteSpace(text[at]) || text[at] == '\ufeff')
            {
                at++;
            }
            else
            {
                return;
            }
        }
    }

    private static string FullName(string scope, string name) => scope.Length == 0 ? name : $"{scope}.{name}";

    private static bool IsOfWord(char one) => char.IsAsciiLetterOrDigit(one) || one is '_' or '.' or '-' or '+';
}
