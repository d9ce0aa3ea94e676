using System.Runtime.CompilerServices;

namespace ActorBroker.Hocon;

/// <summary>Bounds the expansion of one document: a few lines of substitutions or includes can grow exponentially.</summary>
internal sealed class HoconBudget
{
    private const int MaxCharacters = 4_000_000;
    private const int MaxValues = 250_000;
    private const int MaxIncludes = 2_000;
    private const int MaxDepth = 1_000;

    private long characters;
    private int values;
    private int includes;

    public void AddInclude(HoconSource source, HoconOrigin origin)
    {
        if (++includes > MaxIncludes)
        {
            throw origin.Error($"the limit of {MaxIncludes} includes is exceeded. Look for files that are included repeatedly.");
        }

        AddValue(source.Text.Length, origin);
    }

    public void AddValue(int length, HoconOrigin origin)
    {
        characters += length;
        if (++values > MaxValues || characters > MaxCharacters)
        {
            throw origin.Error(
                $"the configuration expands beyond the limit of {MaxValues} values or {MaxCharacters} characters. "
                + "Look for substitutions or includes that repeat each other.");
        }

        // Merging recurses through every earlier definition of a key.
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw origin.Error("the value expands beyond the limit of the stack. Look for substitutions that repeat each other.");
        }
    }

    /// <summary>Counts an element as if it were copied, although substitutions share their objects and lists.</summary>
    public void AddTree(IHoconElement? element, HoconOrigin origin, int depth = 0)
    {
        if (depth > MaxDepth)
        {
            throw origin.Error($"the value is nested deeper than {MaxDepth} levels. Look for a value that contains itself.");
        }

        AddValue((element as HoconLiteral)?.Text?.Length ?? 0, origin);
        if (element is HoconObject fields)
        {
            foreach (var (key, value) in fields.Fields)
            {
                characters += key.Length;
                AddTree(value.Element, origin, depth + 1);
            }
        }
        else if (element is HoconList list)
        {
            foreach (var value in list)
            {
                AddTree(value.Element, origin, depth + 1);
            }
        }
    }
}
