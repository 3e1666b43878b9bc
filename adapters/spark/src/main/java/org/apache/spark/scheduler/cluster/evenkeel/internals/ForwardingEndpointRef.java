package org.apache.spark.scheduler.cluster.evenkeel.internals;

import org.apache.spark.SparkConf;
import org.apache.spark.rpc.RpcAddress;
import org.apache.spark.rpc.RpcEndpointRef;

/** Wraps the driver's reference to one of its own endpoints. A subclass intercepts the requests. */
@SuppressWarnings("serial") // The reference never leaves the driver.
public abstract class ForwardingEndpointRef extends RpcEndpointRef {
  protected final RpcEndpointRef endpoint;

  protected ForwardingEndpointRef(SparkConf conf, RpcEndpointRef endpoint) {
    super(conf);
    this.endpoint = endpoint;
  }

  @Override
  public void send(Object message) {
    endpoint.send(message);
  }

  @Override
  public RpcAddress address() {
    return endpoint.address();
  }

  @Override
  public String name() {
    return endpoint.name();
  }
}
