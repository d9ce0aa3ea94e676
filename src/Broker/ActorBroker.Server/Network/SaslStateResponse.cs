using ActorBroker.Protocol;

namespace ActorBroker.Server.Network;

/// <summary>The response to a request that interrupts a client's authentication.</summary>
internal static class SaslStateResponse
{
    /// <summary>With the error where the version has a place for it.</summary>
    public static IApiResponse Create(in RequestPrelude prelude)
    {
        var response = PrivateApis.CreateResponse(prelude.ApiKey);
        if (response is IErrorResponse refusal)
        {
            refusal.ErrorCode = ErrorCode.IllegalSaslState;
            using var trial = new ProtocolWriter();
            try
            {
                response.Write(trial, prelude.Version);
            }
            catch (ProtocolException)
            {
                refusal.ErrorCode = ErrorCode.None;
            }
        }

        return response;
    }
}
