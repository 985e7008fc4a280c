// SPDX-License-Identifier: Apache-2.0
import com.alibaba.fastjson.JSON;
import com.alibaba.fastjson.JSONObject;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.AclException;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.acl.plain.PlainAccessValidator;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * Asks RocketMQ 4.9's own ACL about requests. The argument is a directory with conf/plain_acl.yml.
 * Each line of the input is a request as JSON; each line of the output is "allowed" or "denied".
 */
public final class PlainAclVerdicts {
  public static void main(String[] arguments) throws Exception {
    System.setProperty("rocketmq.home.dir", arguments[0]);
    PlainAccessValidator validator = new PlainAccessValidator();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      JSONObject given = JSON.parseObject(line);
      RemotingCommand request = RemotingCommand.createRequestCommand(given.getIntValue("code"), null);
      given.getJSONObject("ext").forEach((name, value) -> request.addExtField(name, value.toString()));
      request.setBody(given.getString("body").getBytes(StandardCharsets.UTF_8));
      new AclClientRPCHook(new SessionCredentials(given.getString("user"), given.getString("password")))
          .doBeforeRequest("127.0.0.1:10911", request);
      try {
        validator.validate(validator.parse(request, "127.0.0.1:40000"));
        System.out.println("allowed");
      } catch (AclException refusal) {
        System.out.println("denied");
      }
    }
    System.exit(0);
  }
}
