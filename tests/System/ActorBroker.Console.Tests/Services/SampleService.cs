using ActorBroker.Http;
using ActorBroker.Services;
using ActorBroker.Testing;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Console.Tests.Services;

/// <summary>A service that uses each facility of the host.</summary>
internal sealed class SampleService(Action? onStart = null) : IHttpService
{
    private readonly TaskCompletionSource background = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ServiceContext context = null!;
    private int streams;

    public static ServiceEntry Entry { get; } = new("sample", "/sample", true, static _ => new SampleService());

    public IEnumerable<ServiceRoute> Routes =>
    [
        Text("GET", "/caller", static request => $"{request.Caller.Principal} {request.Caller.Address}"),
        Text("GET", "/records", static _ => "records") with { ReturnsRecords = true },
        Text("GET", "/streams", _ => $"{Volatile.Read(ref streams)}"),
        Text("POST", "/fail", _ => $"{background.TrySetException(new IOException("background failure"))}"),
        new("GET", "/topics", "", static request => ListTopicsAsync(request, request.Caller)),
        new("GET", "/all-topics", "", request => ListTopicsAsync(request, context.Self)),
        new("POST", "/json", "", static async request => request.CheckJsonDepth(await request.ReadBodyAsync())),
        new("POST", "/nodes/{node}/echo/{name}", "", request => OnNodeAsync(request, EchoAsync)),
        new("GET", "/nodes/{node}/topics", "", request => OnNodeAsync(request, static local => ListTopicsAsync(local, local.Caller))),
        new("GET", "/nodes/{node}/stream", "", request => OnNodeAsync(request, StreamAsync)),
    ];

    /// <summary>Starts a test cluster that hosts this service next to the product's services.</summary>
    public static Task<TestKafka> StartClusterAsync(Action<TestKafkaOptions> configure, ServiceEntry? entry = null) =>
        TestKafka.StartAsync(options =>
        {
            options.Http = true;
            options.Catalog = settings => [.. ServiceCatalog.Of(settings), entry ?? Entry];
            configure(options);
        });

    public Task StartAsync(ServiceContext context, CancellationToken stopping)
    {
        this.context = context;
        onStart?.Invoke();
        return Task.CompletedTask;
    }

    public Task RunAsync(CancellationToken stopping) => background.Task.WaitAsync(stopping);

    public Task WriteErrorAsync(HttpContext http, ServiceException problem) =>
        http.Response.WriteAsync($"{problem.Error}: {problem.Message}");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static ServiceRoute Text(string method, string pattern, Func<ServiceRequest, string> text) =>
        new(method, pattern, "", request => request.Http.Response.WriteAsync(text(request)));

    private static async Task ListTopicsAsync(ServiceRequest request, Caller caller) =>
        await request.Http.Response.WriteAsync(string.Join(' ', (await caller.Admin.ListTopicsAsync()).Select(static topic => topic.Name)));

    private Task OnNodeAsync(ServiceRequest request, Func<ServiceRequest, Task> handle) =>
        int.Parse(request.Route("node")) is var node && node == context.NodeId ? handle(request) : request.ForwardAsync(node);

    private async Task EchoAsync(ServiceRequest request) => await request.Http.Response.WriteAsync(
        $"{context.NodeId} {request.Caller.Principal} {request.Caller.Address} {request.Route("name")} {request.Http.Request.Query["q"]} "
        + $"{(await request.ReadBodyAsync()).Length} {request.BaseUrl}");

    private async Task StreamAsync(ServiceRequest request)
    {
        using var ended = request.CreateStreamCancellation();
        Interlocked.Increment(ref streams);
        await request.Http.Response.WriteAsync("started\n");
        await Task.Delay(Timeout.Infinite, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref streams);
    }
}
