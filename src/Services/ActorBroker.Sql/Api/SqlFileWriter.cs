namespace ActorBroker.Sql.Api;

/// <summary>Sends a file whose pieces are the first column of the rows.</summary>
internal sealed class SqlFileWriter(Stream body) : SqlResultWriter
{
    public override void WriteHeader(string queryId)
    {
    }

    public override void WriteRow(object?[] values, bool isTombstone) => Append((byte[])values[0]!);

    public override void WriteEnd(string message)
    {
    }

    /// <summary>The file cannot hold an error. The host aborts the response, so that it does not look complete.</summary>
    public override void WriteError(ServiceException problem) => throw problem;

    protected override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        body.WriteAsync(bytes, cancellation);
}
