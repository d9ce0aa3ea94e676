namespace ActorBroker.ObjectStorage;

/// <summary>Uploads objects in parts, and publishes them atomically. Keys are relative to the whole bucket.</summary>
internal sealed class StagedUploads(IBucketClient client, StoreRequests requests)
{
    public async Task<StagedObject> BeginAsync(string key, CancellationToken cancellation)
    {
        var start = requests.GetAsync("start an upload", 0, token => client.BeginUploadAsync(key, token), cancellation);
        return new(key, await start.ConfigureAwait(false), 0, []);
    }

    public async Task<StagedObject> AppendAsync(StagedObject upload, ArraySegment<byte> part, CancellationToken cancellation)
    {
        // An empty object has one empty part, however often it is uploaded.
        upload = upload.Length == 0 ? upload with { Parts = [] } : upload;
        var name = await requests.GetAsync("upload a part", part.Count, token => client.UploadPartAsync(upload, part, token), cancellation)
            .ConfigureAwait(false);
        return upload with { Length = upload.Length + part.Count, Parts = [.. upload.Parts, name] };
    }

    /// <returns>True if this or an earlier call published the object, and false if its parts are gone.</returns>
    public async Task<bool> PublishAsync(StagedObject upload, bool mayReplace, CancellationToken cancellation)
    {
        var completion = requests.TryCreateAsync(isUnconditional => requests.SendAsync(
            "complete an upload", 0, token => client.CompleteUploadAsync(upload, mayReplace || isUnconditional, token), cancellation));
        if (await requests.FindsAsync(completion).ConfigureAwait(false))
        {
            if (await completion.ConfigureAwait(false))
            {
                return true;
            }

            var check = requests.GetAsync($"check why {upload.Key} exists", 0, token => client.IsTakenAsync(upload, token), cancellation);
            if (await requests.FindsAsync(check).ConfigureAwait(false) && await check.ConfigureAwait(false))
            {
                throw requests.Fail($"publish {upload.Key}", "another object has that name. "
                    + "Stop any other connector that writes there, move the object away, and restart the task.");
            }
        }

        var length = requests.GetAsync($"find {upload.Key}", 0, token => client.GetLengthAsync(upload.Key, token), cancellation);
        return await requests.FindsAsync(length).ConfigureAwait(false) && await length.ConfigureAwait(false) == upload.Length;
    }

    public Task AbortAsync(StagedObject upload, CancellationToken cancellation) =>
        requests.FindsAsync(requests.SendAsync("abort an upload", 0, token => client.AbortUploadAsync(upload, token), cancellation));

    /// <inheritdoc cref="IBucketClient.ListUploadsAsync"/>
    public async Task<List<StagedObject>> ListAsync(string prefix, Predicate<string> isWanted, CancellationToken cancellation)
    {
        var wanted = new List<StagedObject>();
        string? continuation = null;
        do
        {
            (var page, continuation) = await requests.GetAsync(
                "list uploads", 0, token => client.ListUploadsAsync(prefix, continuation, token), cancellation).ConfigureAwait(false);
            wanted.AddRange(page.Where(upload => isWanted(upload.Key)));
        }
        while (continuation is not null);
        return wanted;
    }
}
