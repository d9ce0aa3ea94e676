using System.Net;
using ActorBroker.Model.Options;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Stores;

/// <summary>Uses a scripted server, because a real one cannot be made to fail a chosen request.</summary>
public sealed class S3RetryTests
{
    [Theory]
    [InlineData(500, 503, 200)]
    [InlineData(429, 403)]
    [InlineData(500, 500, 500, 500, 500)]
    [Trait("Category", "Slow")]
    public async Task An_upload_retries_transient_errors_a_few_times(params int[] statuses)
    {
        const string Checksum = "x-amz-checksum-crc32c";
        using var server = new HttpListener();
        using var store = Connect(server);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        var upload = store.PutAsync("t/x", ObjectContent.Of([7]), deadline.Token);
        foreach (var status in statuses)
        {
            var next = server.GetContextAsync();
            Assert.Same(next, await Task.WhenAny(next, upload));
            var call = await next;
            Assert.Equal(7, call.Request.InputStream.ReadByte());

            // S3 accepts this checksum on a presigned URL only with Signature Version 4, whose parameter this is.
            Assert.Contains(Checksum, call.Request.QueryString["X-Amz-SignedHeaders"]);
            call.Response.StatusCode = status;
            call.Response.KeepAlive = false;
            call.Response.Headers[Checksum] = call.Request.Headers[Checksum];
            call.Response.Close();
        }

        var error = await Record.ExceptionAsync(() => upload);
        Assert.Equal(statuses[^1] == 200 ? null : $"HTTP {statuses[^1]} ", error?.Message);
    }

    [Theory]
    [InlineData(true, new byte[] { 7, 8 })]
    [InlineData(false, new byte[] { 7, 9 })]
    [InlineData(false, new byte[] { 7 })]
    [InlineData(false, new byte[] { 7, 8, 9 })]
    public async Task An_upload_whose_checksum_is_not_confirmed_is_read_back(bool succeeds, byte[] stored)
    {
        using var server = new HttpListener();
        using var store = Connect(server);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        var upload = store.PutAsync("t/x", ObjectContent.Of([7, 8]), deadline.Token);
        var put = await server.GetContextAsync().WaitAsync(deadline.Token);
        await put.Request.InputStream.CopyToAsync(Stream.Null, deadline.Token);
        put.Response.Close();
        var get = await server.GetContextAsync().WaitAsync(deadline.Token);
        Assert.Equal("bytes=0-", get.Request.Headers["Range"]);
        get.Response.StatusCode = (int)HttpStatusCode.PartialContent;
        get.Response.Close(stored, willBlock: true);

        var error = await Record.ExceptionAsync(() => upload);
        Assert.Equal(succeeds ? null : "The stored object differs from the uploaded bytes.", error?.Message);
    }

    private static IObjectStore Connect(HttpListener server)
    {
        var url = $"http://127.0.0.1:{FreePorts.One()}/";
        server.Prefixes.Add(url);
        server.Start();
        return ObjectStores.Open("s3://records", new S3Options { Endpoint = url, AccessKey = new("a"), SecretKey = new("b") });
    }
}
