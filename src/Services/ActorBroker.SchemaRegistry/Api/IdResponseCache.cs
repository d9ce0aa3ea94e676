using System.Collections.Concurrent;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Caches the responses to plain look-ups by id, until the registry changes. This class is thread-safe.</summary>
internal sealed class IdResponseCache
{
    private const int MaxBytes = 64 * 1024 * 1024;
    private const int EntryOverheadBytes = 128;

    private volatile Generation current = new(default, -1);

    /// <returns>Null if the request needs the full route: it has options, the node is behind, or there is no exact match.</returns>
    public byte[]? Find(RegistryCall call, int id)
    {
        var (reader, query) = (call.Store.Reader, call.Request.Http.Request.Query);
        if (query.Count > (query.ContainsKey("subject") ? 1 : 0) || reader.IsBehind)
        {
            return null;
        }

        var (state, hint, generation) = (reader.State, call.SubjectHint, current);
        if (generation.Term != state.Term || generation.Position != state.Position)
        {
            current = generation = new(state.Term, state.Position);
        }

        if (!generation.Responses.TryGetValue(id, out var response) || !hint.Covers(response.Subject))
        {
            if (state.WithId(id, hint.Context, hint.Name == "" ? null : hint.Full).FirstOrDefault() is not { Deleted: false } version)
            {
                return null;
            }

            response = (version.Name, RegistryApiJson.Serialize(RegistryEntry.Of(version) with { Id = null }));
            var maxBytes = Math.Min(MaxBytes, call.Store.Context.Memory.SharedBytes / 16);
            if (generation.Bytes < maxBytes && generation.Responses.TryAdd(id, response))
            {
                Interlocked.Add(ref generation.Bytes, response.Body.Length + EntryOverheadBytes);
            }
        }

        return response.Subject.Context == hint.Context && call.Access.CanRead(response.Subject) ? response.Body : null;
    }

    private sealed record Generation(LogTerm Term, long Position)
    {
        public long Bytes;

        public ConcurrentDictionary<int, (SubjectName Subject, byte[] Body)> Responses { get; } = new();
    }
}
