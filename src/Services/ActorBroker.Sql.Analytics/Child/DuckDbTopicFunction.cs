using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Sql.Analytics.Wire;
using DuckDB.NET.Native;
using static ActorBroker.Sql.Analytics.Child.DuckDbCallbacks;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.TableFunction;

namespace ActorBroker.Sql.Analytics.Child;

/// <summary>A table function that asks the parent process for a relation's rows, with only the columns that DuckDB needs.</summary>
internal sealed unsafe class DuckDbTopicFunction(
    DuckDbChannel channel, int relation, long estimatedRows, (string Name, DuckDBLogicalType Type)[] columns)
{
    private static int lastScan;

    public void Register(DuckDBNativeConnection connection)
    {
        var function = DuckDBCreateTableFunction();
        DuckDBTableFunctionSetName(function, DuckDbTypes.ScanFunction(relation));
        DuckDBTableFunctionSetExtraInfo(function, ToHandle(this), null);
        DuckDBTableFunctionSupportsProjectionPushdown(function, true);
        DuckDBTableFunctionSetBind(function, &OnBind);
        DuckDBTableFunctionSetInit(function, &OnInit);
        DuckDBTableFunctionSetFunction(function, &OnScan);
        if (DuckDBRegisterTableFunction(connection, function) != DuckDBState.Success)
        {
            throw new InvalidOperationException($"Failed to register {DuckDbTypes.ScanFunction(relation)}.");
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnBind(nint info) =>
        Guard(() => FromHandle<DuckDbTopicFunction>(DuckDBBindGetExtraInfo(info)).Bind(info), error => DuckDBBindSetError(info, error));

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnInit(nint info) =>
        Guard(() => FromHandle<DuckDbTopicFunction>(DuckDBInitGetExtraInfo(info)).Init(info), error => DuckDBInitSetError(info, error));

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnScan(nint info, nint chunk) =>
        Guard(() => FromHandle<Scan>(DuckDBFunctionGetInitData(info)).Fill(new(chunk)), error => DuckDBFunctionSetError(info, error));

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnRelease(nint handle) => Guard(
        () =>
        {
            FromHandle<Scan>(handle).Release();
            GCHandle.FromIntPtr(handle).Free();
        },
        static _ => { });

    private void Bind(nint info)
    {
        foreach (var (name, type) in columns)
        {
            DuckDBBindAddResultColumn(info, name, type);
        }

        DuckDBBindSetCardinality(info, (ulong)estimatedRows, false);
    }

    private void Init(nint info)
    {
        var count = (int)DuckDBInitGetColumnCount(info);
        int[] wanted = [.. Enumerable.Range(0, count).Select(i => (int)DuckDBInitGetColumnIndex(info, (ulong)i))];
        var writers = Array.ConvertAll(wanted, column => new DuckDbVectorWriter(columns[column].Type));
        var scan = new Scan(channel, [++lastScan, relation, wanted.Cast<object?>().ToArray()], writers);
        DuckDBInitSetInitData(info, ToHandle(scan), &OnRelease);
    }

    /// <param name="request">The values of a Fetch message.</param>
    private sealed class Scan(DuckDbChannel channel, object?[] request, DuckDbVectorWriter[] writers)
    {
        private bool isOpen;

        public void Fill(DuckDBDataChunk chunk)
        {
            channel.Send(DuckDbMessageKind.Fetch, request);
            var rows = DuckDbVectorWriter.Fill(channel.Receive().Payload.Span, writers, column => DuckDBDataChunkGetVector(chunk, column));
            DuckDBDataChunkSetSize(chunk, (ulong)rows);
            isOpen = true;
        }

        public void Release()
        {
            if (isOpen)
            {
                channel.Send(DuckDbMessageKind.Release, request[0]);
            }
        }
    }
}
