using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Compiles AND, OR, NOT, IS NULL and CASE. A BOOLEAN that is NULL follows three-valued logic.</summary>
internal static class SqlLogic
{
    public static SqlOperand Not(SqlUnary node, SqlOperand operand) =>
        operand.Map(node, SqlType.Boolean, value => SqlValues.Box(!(bool)value));

    public static SqlOperand IsNull(SqlIsNull node, SqlOperand operand) =>
        new SqlOperand(node, SqlType.Boolean, row => SqlValues.Box((operand.Evaluate(row) is null) != node.Negated)).Fold(operand);

    public static SqlOperand Connect(SqlBinary node, SqlOperand left, SqlOperand right)
    {
        var decisive = node.Operator == SqlBinaryOperator.Or;
        return new SqlOperand(node, SqlType.Boolean, row =>
        {
            var first = left.Evaluate(row);
            if (first is bool known)
            {
                return known == decisive ? first : right.Evaluate(row);
            }

            return right.Evaluate(row) is bool second && second == decisive ? SqlValues.Box(decisive) : null;
        }).Fold(left, right);
    }

    public static SqlOperand Case(SqlCaseWhen node, SqlExpressionBinder binder)
    {
        var subject = node.Operand is null ? SqlConstructors.Literal(node, true) : binder.Bind(node.Operand);
        var tests = node.Branches
            .Select(branch => node.Operand is null ? binder.BindCondition(branch.When) : binder.Bind(branch.When))
            .Select(when => SqlComparisons.CreateTest(SqlBinaryOperator.Equal, subject, when))
            .ToArray();
        var (type, results) = SqlConstructors.Unify(
        [
            .. node.Branches.Select(branch => binder.Bind(branch.Then)),
            node.Else is null ? SqlConstructors.Literal(node, null) : binder.Bind(node.Else),
        ]);
        return new(node, type, row =>
        {
            var (value, branch) = (subject.Evaluate(row), 0);
            while (branch < tests.Length && !tests[branch](value, row))
            {
                branch++;
            }

            return results[branch].Evaluate(row);
        });
    }
}
