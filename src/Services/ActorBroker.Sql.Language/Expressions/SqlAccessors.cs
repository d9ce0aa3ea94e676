using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Language.Expressions;

/// <summary>Compiles access to the members of arrays, maps and structs.</summary>
internal static class SqlAccessors
{
    public static SqlOperand Subscript(SqlSubscript node, SqlOperand target, SqlOperand index) => target.Type.Kind switch
    {
        SqlTypeKind.Array =>
            target.Combine(index.WidenTo(SqlType.BigInt), node, target.Type.Element, (items, i) => ElementAt((object?[])items, (long)i)),
        SqlTypeKind.Map when SqlCoercion.CanAssign(index.Type, target.Type.Key) =>
            target.Combine(index.ConvertTo(target.Type.Key), node, target.Type.Value, (map, key) => ((SqlMap)map).GetValueOrDefault(key)),
        SqlTypeKind.Map => throw index.Mismatch(target.Type.Key),
        SqlTypeKind.Struct => throw new SqlException("A STRUCT has no subscripts. Use value->field.", node.Span),
        _ => throw new SqlException($"A subscript requires an ARRAY or a MAP, but the expression has the type {target.Type}.", node.Span),
    };

    public static SqlOperand Field(SqlFieldAccess node, SqlOperand target, bool ignoreCase)
    {
        var type = target.Type;
        var index = type.IndexOfField(node.Field);
        index = index < 0 && ignoreCase ? type.IndexOfField(node.Field, StringComparison.OrdinalIgnoreCase) : index;
        if (index >= 0)
        {
            return target.Map(node, type.Fields[index].Type, value => ((SqlStruct)value).Values[index]);
        }

        var hint = type.Kind switch
        {
            SqlTypeKind.Map => " Use map['key'].",
            SqlTypeKind.Array => " Select an element first, as in array[1]->field.",
            SqlTypeKind.String => " Use EXTRACTJSONFIELD to read JSON text.",
            _ => SqlSuggestions.DidYouMean(node.Field, type.Fields.Select(field => field.Name)),
        };
        throw new SqlUnknownColumnException($"The {type.BaseName} has no field {node.Field}.{hint}", node.Span)
        {
            Column = node.Field,
            MayBeUnsampled = ignoreCase && hint is "",
        };
    }

    private static object? ElementAt(object?[] items, long position) =>
        (position < 0 ? items.Length + position : position - 1) is >= 0 and var index && index < items.Length ? items[index] : null;
}
