using ActorBroker.Client;
using ActorBroker.Connect.Iceberg;
using ActorBroker.Model;

namespace ActorBroker.Connect.Hosting;

/// <summary>Gives a connector the cluster's Iceberg catalog, with the permissions of its principal.</summary>
internal sealed class NodeTablePointers(ServiceContext context, Caller caller) : ITablePointers
{
    public Task<string?> FindAsync(string table, CancellationToken cancellationToken) =>
        CallAsync((catalog, cancellation) => catalog.FindAsync(caller, table, cancellation), cancellationToken);

    public Task<bool> TrySwapAsync(string table, string? expected, string location, byte[] metadata, CancellationToken cancellationToken) =>
        CallAsync(
            (catalog, cancellation) => catalog.TrySwapAsync(caller, table, expected, TablePointer.Of(location, metadata), cancellation),
            cancellationToken);

    private async Task<T> CallAsync<T>(Func<IcebergCatalogService, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var timeout = context.Time.Timeout(context.Options.Connect.RequestTimeoutMs, cancellation);
        try
        {
            var catalog =
                await context.Services.GetAsync<IcebergCatalogService>(IcebergCatalogService.Name, timeout.Token).ConfigureAwait(false);
            return await call(catalog!, timeout.Token).ConfigureAwait(false);
        }
        catch (ServiceException error) when (error.Status < 500)
        {
            throw new IOException($"The cluster's Iceberg catalog rejected a request: {error.Message} {error.Hint}".TrimEnd(), error);
        }
        catch (Exception error) when (
            error is ServiceException or KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new RetriableConnectException($"The cluster's Iceberg catalog is unavailable: {error.Message}", error);
        }
    }
}
