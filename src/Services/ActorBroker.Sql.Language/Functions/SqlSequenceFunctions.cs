namespace ActorBroker.Sql.Language.Functions;

/// <summary>The functions that treat a string as a sequence of UTF-16 code units, and work on BYTES in the same way.</summary>
internal static class SqlSequenceFunctions
{
    /// <summary>The minimum heap size of a string in an array, for checking a result before it is built.</summary>
    public const long ItemBytes = 24;

    public static void Register(SqlFunctionRegistry registry)
    {
        new Overloads<char>("STRING", value => (string?)value, items => items.ToString()).AddTo(registry);
        new Overloads<byte>("BYTES", value => (byte[]?)value, items => items.ToArray()).AddTo(registry);
    }

    private sealed class Overloads<T>(string type, Func<object?, ReadOnlySpan<T>> read, Func<ReadOnlySpan<T>, object> create)
        where T : IEquatable<T>
    {
        public void AddTo(SqlFunctionRegistry registry)
        {
            Function("LEN", "Returns the number of UTF-16 code units or bytes.").Add($"{type} value", "INT", a => read(a[0]).Length);
            Function("CONCAT", "Joins the values that are not NULL.").Bind($"{type}?... values", type, call => a => Join(call, [], a));
            Function("CONCAT_WS", "Joins the values that are not NULL, with a separator between them.")
                .Bind($"{type} separator, {type}?... values", type, call => a => Join(call, read(a[0]), a[1..]));
            Function("SUBSTRING", "Returns the part that starts at a position. The first position is 1 and the last is -1.")
                .Add($"{type} value, INT position", type, a => Slice(read(a[0]), (int)a[1]!, int.MaxValue))
                .Add($"{type} value, INT position, INT length", type, a => Slice(read(a[0]), (int)a[1]!, (int)a[2]!));
            Function("LPAD", "Pads on the left, or truncates, to a length. Returns NULL for a negative length or empty padding.")
                .Bind($"{type} value, INT length, {type} padding", type, call => a => Pad(call, a, left: true));
            Function("RPAD", "Pads on the right, or truncates, to a length. Returns NULL for a negative length or empty padding.")
                .Bind($"{type} value, INT length, {type} padding", type, call => a => Pad(call, a, left: false));
            Function("SPLIT", "Splits at each delimiter and keeps empty parts. An empty delimiter splits into characters or bytes.")
                .Bind($"{type} value, {type} delimiter", $"ARRAY<{type}>", call => a => Split(call, read(a[0]), read(a[1])));

            SqlFunction Function(string name, string description) =>
                registry.Find(name) ?? registry.Scalar(name, SqlStringFunctions.Category, description);
        }

        private object Join(SqlCallSite call, ReadOnlySpan<T> separator, ReadOnlySpan<object?> values)
        {
            long size = 0;
            foreach (var value in values)
            {
                size += value is null ? 0 : separator.Length + read(value).Length;
            }

            call.CheckSize(size - separator.Length);
            Span<T> result = new T[size], rest = result;
            foreach (var value in values)
            {
                if (value is not null)
                {
                    separator.CopyTo(rest);
                    read(value).CopyTo(rest[separator.Length..]);
                    rest = rest[(separator.Length + read(value).Length)..];
                }
            }

            return create(result[Math.Min(separator.Length, result.Length)..]);
        }

        private object Slice(ReadOnlySpan<T> value, int position, int length)
        {
            var start = Math.Clamp(position < 0 ? value.Length + position : position - 1, 0, value.Length);
            return create(value.Slice(start, Math.Clamp(length, 0, value.Length - start)));
        }

        private object? Pad(SqlCallSite call, ReadOnlySpan<object?> arguments, bool left)
        {
            ReadOnlySpan<T> value = read(arguments[0]), padding = read(arguments[2]);
            var length = (int)arguments[1]!;
            if (length < 0 || padding.IsEmpty)
            {
                return null;
            }

            call.CheckSize(length);
            value = value[..Math.Min(length, value.Length)];
            Span<T> result = new T[length], gap = left ? result[..^value.Length] : result[value.Length..];
            value.CopyTo(left ? result[gap.Length..] : result);
            for (var i = 0; i < gap.Length; i++)
            {
                gap[i] = padding[i % padding.Length];
            }

            return create(result);
        }

        private object?[] Split(SqlCallSite call, ReadOnlySpan<T> value, ReadOnlySpan<T> delimiter)
        {
            var count = delimiter.IsEmpty ? Math.Max(1, value.Length) : value.Count(delimiter) + 1;
            call.CheckSize(count * ItemBytes);
            var parts = new object?[count];
            for (var i = 0; i < count - 1; i++)
            {
                var end = delimiter.IsEmpty ? 1 : value.IndexOf(delimiter);
                parts[i] = create(value[..end]);
                value = value[(end + delimiter.Length)..];
            }

            parts[^1] = create(value);
            return parts;
        }
    }
}
