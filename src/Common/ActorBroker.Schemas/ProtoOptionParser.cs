using Google.Protobuf;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Schemas;

/// <summary>Parses options and their values, which are in Protobuf's text format.</summary>
internal sealed class ProtoOptionParser(ProtoTokenizer tokens, WorkBudget budget)
{
    /// <summary>Reads one or more items that are separated by commas.</summary>
    public List<T> ReadList<T>(Func<T> readItem)
    {
        var items = new List<T>();
        do
        {
            items.Add(readItem());
        }
        while (tokens.TryTake(","));
        return items;
    }

    /// <summary>Reads the options that follow an opening square bracket.</summary>
    public List<ProtoOption> ReadBracketed()
    {
        var options = ReadList(ReadOption);
        tokens.Expect("]");
        return options;
    }

    public ProtoOption ReadOption()
    {
        var path = new List<string>();
        var needsPart = true;
        while (needsPart || tokens.Next.StartsWith('.'))
        {
            if (needsPart && tokens.TryTake("("))
            {
                path.Add($"({ReadName()})");
                tokens.Expect(")");
                needsPart = false;
            }
            else
            {
                var parts = tokens.Take()[(needsPart ? 0 : 1)..].Split('.');
                needsPart = parts[^1].Length == 0 && tokens.Next == "(";
                parts = needsPart ? parts[..^1] : parts;
                path.AddRange(parts.All(ProtoLiterals.IsIdentifier) ? parts : throw tokens.Error("expected the name of an option"));
            }

            budget.Check(path.Count);
        }

        tokens.Expect("=");
        return new([.. path], ReadValue(path.Count));
    }

    /// <summary>Reads the fields of a message value, and the token that closes it.</summary>
    private ProtoAggregate ReadAggregate(string end, int depth)
    {
        budget.Check(depth);
        var fields = new List<ProtoOption>();
        while (!tokens.TryTake(end))
        {
            var isExtension = tokens.TryTake("[");
            var name = ReadName();
            if (isExtension)
            {
                name = tokens.TryTake("/") ? $"[{name}/{ReadName()}]" : $"[{name}]";
                tokens.Expect("]");
            }

            if (tokens.Next is not ("{" or "<" or "["))
            {
                tokens.Expect(":");
            }

            fields.Add(new([name], ReadValue(depth + 1)));
            _ = tokens.TryTake(",") || tokens.TryTake(";");
        }

        return new(fields);
    }

    /// <summary>Reads adjacent string literals as one string.</summary>
    public ByteString ReadString()
    {
        var bytes = new List<byte>();
        do
        {
            var literal = ProtoTokenizer.IsString(tokens.Next) ? tokens.Take() : throw tokens.Unexpected("a quoted string");
            var part = ProtoLiterals.Unescape(literal.AsSpan(1..^1))
                ?? throw tokens.Error(@"the string has an invalid escape sequence; write a backslash as \\");
            bytes.AddRange(part.Span);
        }
        while (ProtoTokenizer.IsString(tokens.Next));
        return ByteString.CopyFrom(bytes.ToArray());
    }

    private string ReadName()
    {
        var name = ProtoTokenizer.IsWord(tokens.Next) ? tokens.Take() : throw tokens.Unexpected("a name");
        return ProtoLiterals.IsTypeName(name) ? name : throw tokens.Error($"'{name}' is not a valid name");
    }

    private ProtoValue ReadValue(int depth)
    {
        if (!tokens.TryTake("["))
        {
            return ReadItem(depth);
        }

        var items = tokens.Next == "]" ? [] : ReadList(() => ReadItem(depth));
        tokens.Expect("]");
        return new ProtoList(items);
    }

    private ProtoValue ReadItem(int depth)
    {
        if (tokens.Next is "{" or "<")
        {
            return ReadAggregate(tokens.Take() == "{" ? "}" : ">", depth);
        }

        if (ProtoTokenizer.IsString(tokens.Next))
        {
            return new ProtoString(ReadString());
        }

        var word = ProtoTokenizer.IsWord(tokens.Next) ? tokens.Take() : throw tokens.Unexpected("a value");
        var isValid = ProtoLiterals.IsIdentifier(word) || ProtoLiterals.ParseInteger(word, FieldKind.Uint64) is not null
            || ProtoLiterals.ParseReal(word) is not null;
        return isValid ? new ProtoWord(word) : throw tokens.Error($"'{word}' is not a valid value; put a string in quotes");
    }
}
