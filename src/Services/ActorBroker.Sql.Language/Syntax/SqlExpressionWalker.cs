namespace ActorBroker.Sql.Language.Syntax;

/// <summary>Traverses and rewrites expressions.</summary>
internal static class SqlExpressionWalker
{
    public static IReadOnlyList<SqlExpression> Children(this SqlExpression expression)
    {
        List<SqlExpression> children = [];
        expression.MapChildren(child =>
        {
            children.Add(child);
            return child;
        });
        return children;
    }

    /// <summary>Returns the expression and everything in it, parents first and from left to right.</summary>
    public static IEnumerable<SqlExpression> DescendantsAndSelf(this SqlExpression expression)
    {
        Stack<SqlExpression> pending = new([expression]);
        while (pending.TryPop(out SqlExpression? next))
        {
            yield return next;
            foreach (SqlExpression child in next.Children().Reverse())
            {
                pending.Push(child);
            }
        }
    }

    /// <summary>Rewrites from the top down. Where <paramref name="replace"/> returns null, the node's children are visited.</summary>
    public static SqlExpression Rewrite(this SqlExpression expression, Func<SqlExpression, SqlExpression?> replace) =>
        replace(expression) ?? expression.MapChildren(child => child.Rewrite(replace));

    /// <summary>Returns a copy of the node in which each direct child is replaced.</summary>
    public static SqlExpression MapChildren(this SqlExpression expression, Func<SqlExpression, SqlExpression> map) => expression switch
    {
        SqlUnary e => e with { Operand = map(e.Operand) },
        SqlBinary e => e with { Left = map(e.Left), Right = map(e.Right) },
        SqlIsNull e => e with { Value = map(e.Value) },
        SqlBetween e => e with { Value = map(e.Value), Low = map(e.Low), High = map(e.High) },
        SqlIn e => e with { Value = map(e.Value), Items = [.. e.Items.Select(map)] },
        SqlLike e => e with { Value = map(e.Value), Pattern = map(e.Pattern) },
        SqlCaseWhen e => e with
        {
            Operand = e.Operand is null ? null : map(e.Operand),
            Branches = [.. e.Branches.Select(branch => (map(branch.When), map(branch.Then)))],
            Else = e.Else is null ? null : map(e.Else),
        },
        SqlCast e => e with { Value = map(e.Value) },
        SqlSubscript e => e with { Target = map(e.Target), Index = map(e.Index) },
        SqlFieldAccess e => e with { Target = map(e.Target) },
        SqlArrayConstructor e => e with { Items = [.. e.Items.Select(map)] },
        SqlMapConstructor e => e with { Entries = [.. e.Entries.Select(entry => (map(entry.Key), map(entry.Value)))] },
        SqlStructConstructor e => e with { Fields = [.. e.Fields.Select(entry => (entry.Name, map(entry.Value)))] },
        SqlCall e => e with { Arguments = [.. e.Arguments.Select(map)] },
        SqlLambda e => e with { Body = map(e.Body) },
        _ => expression,
    };
}
