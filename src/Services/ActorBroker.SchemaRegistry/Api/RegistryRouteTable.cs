using System.Text;
using ActorBroker.Http;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.Store;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Builds routes from signatures such as <c>GET /subjects?deleted,limit</c>.</summary>
/// <param name="store">Returns the store once the service has started.</param>
internal sealed class RegistryRouteTable(Func<RegistryStore> store)
{
    private const string ContextPrefix = "/contexts/{context}";

    private readonly List<ServiceRoute> routes = [];

    /// <summary>Gets the routes, and their copies under a context's prefix.</summary>
    public IEnumerable<ServiceRoute> Routes => routes.Concat(routes.Where(static route => route.Pattern != ContextPrefix)
        .Select(static route => route with { Pattern = ContextPrefix + route.Pattern }));

    /// <param name="cached">Returns a ready response, or null to call <paramref name="read"/>.</param>
    public void Read<T>(
        string signature, string summary, Func<RegistryCall, ValueTask<T>> read, Type? body = null,
        Func<RegistryCall, byte[]?>? cached = null) =>
        routes.Add(Create(signature, summary, typeof(T), body, async call =>
        {
            var bytes = cached?.Invoke(call) ?? await read(call).ConfigureAwait(false) switch
            {
                string text => Encoding.UTF8.GetBytes(text),
                var result => RegistryApiJson.Serialize(result),
            };
            await RegistryResponses.WriteAsync(call.Request.Http, bytes).ConfigureAwait(false);
        }) with { Changes = false });

    public void Write(string signature, string summary, Func<RegistryCall, Task> write, Type? response, Type? body = null) =>
        routes.Add(Create(signature, summary, response, body, write));

    private ServiceRoute Create(string signature, string summary, Type? response, Type? body, Func<RegistryCall, Task> handle)
    {
        var parts = signature.Split(' ', '?', ',');
        return new ServiceRoute(parts[0], parts[1].TrimEnd('/'), summary, HandleAsync)
        {
            Query = parts[2..],
            AcceptsAnyBody = true,
            BodyTypes = body is null ? [] : RegistryResponses.MediaTypes,
            Body = body is null ? null : () => RegistryApiJson.Compact.GetTypeInfo(body)!,
            Response = response is null ? null : () => RegistryApiJson.Compact.GetTypeInfo(response)!,
            Error = RegistryApiJson.TypeOf<RegistryErrorBody>,
        };

        async Task HandleAsync(ServiceRequest request)
        {
            try
            {
                await handle(new RegistryCall(request, store())).ConfigureAwait(false);
            }
            catch (RegistryRejection rejection)
            {
                await RegistryResponses.WriteErrorAsync(request.Http, RegistryResponses.ProblemOf(rejection)).ConfigureAwait(false);
            }
        }
    }
}
