namespace ActorBroker.Coordination.Subscriptions;

/// <summary>Reads a regular expression from its beginning to its end.</summary>
internal sealed class PatternScanner(string text)
{
    /// <summary>How many characters were taken.</summary>
    public int Position { get; private set; }

    public bool AtEnd => Position == text.Length;

    public bool TryTake(string expected)
    {
        if (!Rest.StartsWith(expected, StringComparison.Ordinal))
        {
            return false;
        }

        Position += expected.Length;
        return true;
    }

    /// <summary>A character of Unicode; half of a pair that has no other half counts as one.</summary>
    public int Take()
    {
        var isPair = char.IsHighSurrogate(text[Position]) && Position + 1 < text.Length && char.IsLowSurrogate(text[Position + 1]);
        var character = isPair ? char.ConvertToUtf32(text, Position) : text[Position];
        Position += isPair ? 2 : 1;
        return character;
    }

    /// <summary>Takes what comes before <paramref name="end"/>, and the end too. Null, and nothing is taken, when there is no such end.</summary>
    public string? TakeUntil(string end)
    {
        var length = Rest.IndexOf(end, StringComparison.Ordinal);
        if (length < 0)
        {
            return null;
        }

        var taken = Rest[..length].ToString();
        Position += length + end.Length;
        return taken;
    }

    public string TakeRest()
    {
        var rest = Rest.ToString();
        Position = text.Length;
        return rest;
    }

    /// <summary>Takes up to <paramref name="max"/> characters, as long as they are among <paramref name="allowed"/>.</summary>
    public string TakeWhile(string allowed, int max)
    {
        var length = Rest[..Math.Min(max, Rest.Length)].IndexOfAnyExcept(allowed);
        var taken = length < 0 ? Rest[..Math.Min(max, Rest.Length)].ToString() : Rest[..length].ToString();
        Position += taken.Length;
        return taken;
    }

    public void Return(int position) => Position = position;

    /// <summary>What was taken since <paramref name="start"/>, for messages.</summary>
    public string Since(int start) => text[start..Position];

    private ReadOnlySpan<char> Rest => text.AsSpan(Position);
}
