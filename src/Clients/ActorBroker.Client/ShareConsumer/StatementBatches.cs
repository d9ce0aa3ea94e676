namespace ActorBroker.Client;

/// <summary>Statements of one partition as requests have them: one range for neighbours, with one type for all of it or one for each offset.</summary>
internal static class StatementBatches
{
    /// <param name="statements">At most one of each offset.</param>
    public static IEnumerable<(long First, long Last, List<sbyte> Types)> Of(IEnumerable<Statement> statements)
    {
        List<Statement> range = [];
        foreach (var statement in statements.OrderBy(static statement => statement.Offset))
        {
            if (range.Count > 0 && range[^1].Offset + 1 != statement.Offset)
            {
                yield return Close(range);
                range = [];
            }

            range.Add(statement);
        }

        if (range.Count > 0)
        {
            yield return Close(range);
        }
    }

    private static (long First, long Last, List<sbyte> Types) Close(List<Statement> range)
    {
        var types = range.ConvertAll(static statement => (sbyte)statement.Type);
        return (range[0].Offset, range[^1].Offset, types.TrueForAll(type => type == types[0]) ? [types[0]] : types);
    }
}
