using ActorBroker.Client.Serdes;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Cli.Sql;

/// <summary>Connects to the schema registry on first use, so that queries over plain JSON need no registry.</summary>
internal sealed class LazyConverterRegistry(Func<CancellationToken, Task<SchemaRegistryClient>> connect) : IConverterRegistry, IDisposable
{
    private readonly SemaphoreSlim gate = new(1);
    private RemoteConverterRegistry? registry;

    public async Task<ConverterSchema> SubmitAsync(
        string subject, ParsedSchema schema, bool register, bool normalize, CancellationToken cancellation) =>
        await (await OpenAsync(cancellation)).SubmitAsync(subject, schema, register, normalize, cancellation);

    public async Task<ConverterSchema> GetLatestAsync(string subject, CancellationToken cancellation) =>
        await (await OpenAsync(cancellation)).GetLatestAsync(subject, cancellation);

    public async Task<ConverterSchema> GetByIdAsync(int id, string subject, CancellationToken cancellation) =>
        await (await OpenAsync(cancellation)).GetByIdAsync(id, subject, cancellation);

    public void Dispose()
    {
        registry?.Dispose();
        gate.Dispose();
    }

    private async Task<RemoteConverterRegistry> OpenAsync(CancellationToken cancellation)
    {
        await gate.WaitAsync(cancellation);
        try
        {
            return registry ??= new(await connect(cancellation));
        }
        catch (CommandException error) when (error.ExitCode != ExitCode.Usage)
        {
            throw new RetriableConnectException(error.Message, error);
        }
        finally
        {
            gate.Release();
        }
    }
}
