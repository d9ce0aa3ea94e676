using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Testing;

/// <summary>Stands before the handler of an API, and lets happen to its requests what a test wants.</summary>
internal sealed class FaultyHandler(IApiHandler inner, FaultTable faults, int node) : IApiHandler
{
    public ApiKey ApiKey => inner.ApiKey;

    public short MinVersion => inner.MinVersion;

    public short MaxVersion => inner.MaxVersion;

    public IReadOnlyList<Need> Needs => inner.Needs;

    public bool AllowsPipelining => inner.AllowsPipelining;

    public void Handle(RequestContext context)
    {
        if (context.ApiVersion < 0)
        {
            inner.Handle(context); // a token of a login, without a request around it
            return;
        }

        var request = RequestTopics.IsKnown(ApiKey) || ErrorAnswers.Has(ApiKey) ? Decode(context) : null;
        var action = faults.Meet(context, request, node);
        if (action.Error is { } error && ErrorAnswers.Of(request!, context.ApiVersion, error) is { } answer)
        {
            context.Complete(answer);
        }
        else if (action.Closes || action.Error is not null)
        {
            context.Refuse("fault injected by a test");
        }
        else if (action.Delay > TimeSpan.Zero)
        {
            context.HoldNext();
            _ = HandleLaterAsync(context, action.Delay);
        }
        else
        {
            context.LosesAnswer = action.LosesAnswer;
            inner.Handle(context);
        }
    }

    private async Task HandleLaterAsync(RequestContext context, TimeSpan delay)
    {
        await Task.Delay(delay).ConfigureAwait(false);
        try
        {
            inner.Handle(context);
        }
        catch (Exception problem)
        {
            context.Fail(problem);
        }
    }

    private static IApiRequest Decode(RequestContext context)
    {
        var request = ApiCatalog.CreateRequest(context.ApiKey);
        var reader = context.OpenBody();
        request.Read(ref reader, context.ApiVersion);
        return request;
    }
}
