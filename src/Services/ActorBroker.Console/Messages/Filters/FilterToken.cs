using System.Globalization;
using System.Text;

namespace ActorBroker.WebConsole.Messages.Filters;

internal enum TokenKind
{
    End,

    /// <summary>A name or a word as <c>and</c>.</summary>
    Word,
    Text,
    Number,
    Symbol,
}

/// <param name="Text">Of a text what it stands for, otherwise as it is written.</param>
/// <param name="Position">Where it begins, in characters.</param>
internal readonly record struct FilterToken(TokenKind Kind, string Text, int Position)
{
    public bool Is(string symbolOrWord) => Kind is TokenKind.Symbol or TokenKind.Word && Text == symbolOrWord;

    /// <summary>For messages.</summary>
    public override string ToString() => Kind == TokenKind.End ? "the end of the filter" : $"'{Text}'";
}

/// <summary>Cuts a filter into its words.</summary>
internal static class FilterWords
{
    private static readonly string[] Symbols = ["==", "!=", "<=", ">=", "&&", "||", "<", ">", "!", "(", ")", "[", "]", "."];

    /// <exception cref="FilterException">A text does not end, or a character has no meaning.</exception>
    public static List<FilterToken> Read(string filter)
    {
        var tokens = new List<FilterToken>();
        var i = 0;
        while (i < filter.Length)
        {
            var start = i;
            var first = filter[i];
            if (char.IsWhiteSpace(first))
            {
                i++;
            }
            else if (first is '"' or '\'')
            {
                tokens.Add(new FilterToken(TokenKind.Text, ReadText(filter, ref i), start));
            }
            else if (char.IsAsciiDigit(first) || (first == '-' && i + 1 < filter.Length && char.IsAsciiDigit(filter[i + 1])))
            {
                i = End(filter, i + 1, static one => char.IsAsciiDigit(one) || one == '.');
                tokens.Add(new FilterToken(TokenKind.Number, filter[start..i], start));
            }
            else if (IsWord(first))
            {
                i = End(filter, i, IsWord);
                tokens.Add(new FilterToken(TokenKind.Word, filter[start..i], start));
            }
            else
            {
                var symbol = Array.Find(Symbols, symbol => string.CompareOrdinal(filter, start, symbol, 0, symbol.Length) == 0)
                    ?? throw new FilterException(first == '=' ? "'=' is not an operator; use '==' to compare" : $"unexpected character '{first}'", i);
                i += symbol.Length;
                tokens.Add(new FilterToken(TokenKind.Symbol, symbol, start));
            }
        }

        tokens.Add(new FilterToken(TokenKind.End, "", filter.Length));
        return tokens;
    }

    private static bool IsWord(char one) => char.IsLetterOrDigit(one) || one is '_' or '$' or '-';

    private static int End(string filter, int from, Func<char, bool> belongs)
    {
        while (from < filter.Length && belongs(filter[from]))
        {
            from++;
        }

        return from;
    }

    /// <summary>Reads a text in quotes. <c>\n</c>, <c>\t</c> and <c>\u0041</c> are as in JSON; before other letters the backslash stays, so that regular expressions need it once.</summary>
    private static string ReadText(string filter, ref int position)
    {
        var start = position;
        var quote = filter[position++];
        var text = new StringBuilder();
        while (position < filter.Length && filter[position] != quote)
        {
            if (filter[position] != '\\' || position + 1 == filter.Length)
            {
                text.Append(filter[position++]);
                continue;
            }

            var escaped = filter[position + 1];
            if (escaped == 'u' && position + 6 <= filter.Length && ushort.TryParse(filter.AsSpan(position + 2, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
            {
                text.Append((char)code);
                position += 6;
                continue;
            }

            text.Append(escaped switch { 'n' => "\n", 't' => "\t", 'r' => "\r", '"' or '\'' or '\\' => escaped.ToString(), _ => $"\\{escaped}" });
            position += 2;
        }

        return position++ < filter.Length ? text.ToString() : throw new FilterException($"unterminated string: the closing {quote} is missing", start);
    }
}
