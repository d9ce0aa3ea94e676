using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Sql.Analytics.Wire;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;
using DuckDB.NET.Native;
using static ActorBroker.Sql.Analytics.Child.DuckDbCallbacks;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.ScalarFunction;

namespace ActorBroker.Sql.Analytics.Child;

/// <summary>Runs the streaming dialect's scalar functions inside DuckDB, so that they mean the same in both engines.</summary>
/// <remarks>The first argument is the call as text, in which the columns `1`, `2` and so on stand for the other arguments.</remarks>
internal sealed unsafe class DuckDbDialectFunction(DuckDbChannel channel, SqlLimits limits, SqlType result, DuckDBLogicalType logical)
{
    private readonly Dictionary<string, SqlCompiledExpression> compiled = [];
    private readonly DuckDbVectorWriter[] writers = [new(logical)];
    private readonly DuckDbRowBatch batch = new();

    public void Register(DuckDBNativeConnection connection)
    {
        var function = DuckDBCreateScalarFunction();
        using var any = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.Any);
        DuckDBScalarFunctionSetName(function, DuckDbTypes.CallFunction(result));
        DuckDBScalarFunctionSetVarargs(function, any);
        DuckDBScalarFunctionSetReturnType(function, logical);
        DuckDBScalarFunctionSetSpecialHandling(function);
        DuckDBScalarFunctionSetExtraInfo(function, ToHandle(this), null);
        DuckDBScalarFunctionSetFunction(function, &OnCall);
        if (DuckDBRegisterScalarFunction(connection, function) != DuckDBState.Success)
        {
            throw new InvalidOperationException($"Failed to register {DuckDbTypes.CallFunction(result)}.");
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnCall(nint info, nint input, nint output) => Guard(
        () => FromHandle<DuckDbDialectFunction>(DuckDBScalarFunctionGetExtraInfo(info)).Call(new(input), output),
        error => DuckDBScalarFunctionSetError(info, error));

    private static (SqlType Type, Func<long, object?> Read) OpenArgument(nint vector)
    {
        using var type = NativeMethods.Vectors.DuckDBVectorGetColumnType(vector);
        var reader = DuckDbVectorReader.For(type);
        return (NativeMethods.LogicalType.DuckDBGetTypeId(type) == DuckDBType.SqlNull ? SqlType.Null : reader.Type, reader.Open(vector));
    }

    private void Call(DuckDBDataChunk input, nint output)
    {
        var arguments = Enumerable.Range(0, (int)DuckDBDataChunkGetColumnCount(input))
            .Select(i => OpenArgument(DuckDBDataChunkGetVector(input, i))).ToArray();
        var (count, row) = ((int)DuckDBDataChunkGetSize(input), new object?[arguments.Length]);
        var (failures, firstFailure) = (0L, default(string));
        Action<SqlValueException> onError = error => (failures, firstFailure) = (failures + 1, firstFailure ?? error.Message);
        var call = count == 0 ? null : Compile((string)arguments[0].Read(0)!, Array.ConvertAll(arguments, static one => one.Type));
        batch.Clear();
        for (var index = 0; index < count; index++)
        {
            for (var i = 1; i < row.Length; i++)
            {
                row[i] = arguments[i].Read(index);
            }

            batch.Write(call!.Evaluate(row, onError), result);
            batch.EndRow();
        }

        DuckDbVectorWriter.Fill(batch.Finish().Span, writers, _ => output);
        if (failures > 0)
        {
            channel.Send(DuckDbMessageKind.Failures, failures, firstFailure);
        }
    }

    private SqlCompiledExpression Compile(string text, SqlType[] types)
    {
        var key = $"{text} {string.Join(' ', types.AsEnumerable())}";
        if (!compiled.TryGetValue(key, out var call))
        {
            compiled[key] = call = new SqlExpressionCompiler(Resolve, limits).CompileAs(SqlParser.ParseExpression(text, limits), result);
        }

        return call;

        SqlSlot? Resolve(SqlExpression node) =>
            node is SqlColumnReference column && int.TryParse(column.Name, out var slot) ? new(slot, types[slot]) : null;
    }
}
