using ActorBroker.Http;

namespace ActorBroker.Rest.Common;

internal static class NodeCall
{
    /// <summary>Runs the request on another node, and returns the response instead of relaying it; 503 if it is unreachable.</summary>
    public static async Task<(int Status, byte[] Body)> SendAsync(ServiceRequest request, int nodeId, byte[] body)
    {
        var response = request.Http.Response;
        var original = response.Body;
        using var captured = new MemoryStream();
        response.Body = captured;
        try
        {
            await request.ForwardAsync(nodeId, body).ConfigureAwait(false);
            return (response.StatusCode, captured.ToArray());
        }
        catch (ServiceException problem)
        {
            return (problem.Status, []);
        }
        finally
        {
            (response.Body, response.StatusCode, response.ContentLength) = (original, 200, null);
        }
    }
}
